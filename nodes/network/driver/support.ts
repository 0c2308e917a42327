import { spawnSync } from "node:child_process"
import { accessSync, constants } from "node:fs"
import { reportUnless, unreadable } from "../../../core/unexpected.ts"

import { isolationRules } from "./isolation.ts"
import { ingressContainerRules, publishedPortTables } from "./published-ports.ts"
import { zoneRules } from "./source-ports.ts"

const programs = ["ip", "bridge", "nft", "nsenter", "unshare"] as const

/**
 * Why this host cannot join its networks to those of others: what is missing, and what to do about it. Undefined if it
 * can.
 */
export function missingForOverlay(): { readonly missing: string; readonly fix: string } | undefined {
  if (process.getuid?.() !== 0) return { missing: "root's rights", fix: "run the daemon as root" }
  const absent = programs.filter((program) => !isInstalled(program))
  if (absent.length > 0) return { missing: absent.join(", "), fix: "install iproute2, nftables and util-linux" }
  // Try what the daemon will ask of the kernel, in a network namespace that ends with the command.
  const sizes = { vxlanNodes: new Set([""]), vxlanMtu: 1_230, mtu: 1_450 }
  const ports = { bridge: "none", subnet: "10.0.0.0/24", host: "::", sourcePorts: "1024-2047", sizes }
  const targets = [{ nodeId: "", taskId: "", port: 80, address: "10.0.0.2" }]
  const routes = [{ protocol: "tcp" as const, publishedPort: 80, targets }]
  const tried = tryRules([
    ...publishedPortTables({ ...ports, routes }).values(),
    ingressContainerRules("10.0.0.2", "10.0.1.2", ["10.0.0.3"]),
    isolationRules(["none"], "other"),
  ])
  if (tried.status === 0) {
    const vxlan = "link add dv type vxlan id 1 dstport 4789".split(" ")
    const isThere = spawnSync("unshare", ["--net", "ip", ...vxlan]).status === 0
    return isThere ? undefined : { missing: "the kernel module vxlan", fix: "modprobe vxlan, or install it" }
  }
  const reason = (tried.stderr || String(tried.error)).split("\n")[0] ?? ""
  return {
    missing: `a kernel that accepts its nftables rules (${reason})`,
    fix: "load nf_tables and nf_nat, or upgrade the kernel",
  }
}

/** The optional features of a host. Its networks work without them. */
export interface HostFeatures {
  /** Whether `conntrack` is installed, the program that removes entries of the kernel's connection tracking. */
  readonly hasConntrack: boolean
  /** Whether the kernel's connection tracking has zones. */
  readonly hasZones: boolean
}

export const hostFeatures = (): HostFeatures => ({
  hasConntrack: spawnSync("conntrack", ["--version"]).status === 0,
  hasZones: tryRules([zoneRules("none", ["10.0.0.3"])]).status === 0,
})

/** What each missing feature costs, and what to do about it. */
export function missingFeatures(
  features: HostFeatures,
): ReadonlyArray<{ readonly what: string; readonly fix: string }> {
  const udp = features.hasZones
    ? "when a task ends, the UDP clients of its service's other tasks may be moved too"
    : "UDP clients that keep their socket continue to send to a stopped task"
  const zones = "the kernel has no conntrack zones: each node forwards only 4032 connections from one address to a task"
  return [
    ...(features.hasConntrack ? [] : [{ what: `conntrack is not installed: ${udp}`, fix: "install conntrack" }]),
    ...(features.hasZones ? [] : [{ what: zones, fix: "use a kernel with CONFIG_NF_CONNTRACK_ZONES" }]),
  ]
}

const tryRules = (tables: ReadonlyArray<string>) =>
  spawnSync("unshare", ["--net", "nft", "-f", "-"], { input: tables.join("\n"), encoding: "utf8" })

function isInstalled(program: string): boolean {
  const folders = (process.env.PATH ?? "").split(":").concat("/usr/sbin", "/sbin")
  return folders.some((folder) => isProgram(`${folder}/${program}`))
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch (error) {
    reportUnless("cannot look for a program", error, ...unreadable)
    return false
  }
}
