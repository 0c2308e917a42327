import { type ChildProcess, spawn } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { hashSync } from "bcryptjs"
import { within } from "../lan.ts"
import type { HostSetup } from "./setup.ts"

/** bcrypt has room for no more. */
const length_max = 72

const letters = "pässwörd/+?>~: \"'\\%$&=é漢🐳"
const ofLength = (length: number): string => Array.from({ length }, (_, i) => [...letters][i % 16] ?? "").join("")

/** Who may pull and push: names and passwords of all lengths that base64 tells apart, many times over, and of everything that needs care on its way. */
export const registryUsers: ReadonlyMap<string, string> = new Map([
  ...Array.from({ length: 40 }, (_, i) => [`length${i + 1}`, "p".repeat(i + 1)] as const),
  ...Array.from({ length: 40 }, (_, i) => [`odd${i + 1}`, ofLength(i + 1)] as const).filter(
    ([, password]) => Buffer.byteLength(password) <= length_max,
  ),
])

const running = new Map<string, { readonly registry: ChildProcess; readonly folder: string }>()

/** A registry at port 5000 of each host, which lets in `registryUsers` alone. */
export const privateRegistry: HostSetup = {
  name: "private-registry",
  programs: ["docker-registry"],
  engineFlags: ["--insecure-registry=10.77.0.0/24"],
  boot: async ({ machine }) => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-registry-"))
    const users = [...registryUsers].map(([name, password]) => `${name}:${hashSync(password, 4)}`)
    writeFileSync(join(folder, "htpasswd"), `${users.join("\n")}\n`)
    const settings = {
      version: "0.1",
      log: { accesslog: { disabled: true }, level: "error" },
      storage: { filesystem: { rootdirectory: join(folder, "images") } },
      http: { addr: `${machine.address}:5000` },
      auth: { htpasswd: { realm: "registry", path: join(folder, "htpasswd") } },
    }
    writeFileSync(join(folder, "config.yml"), JSON.stringify(settings))
    const command = within(machine.namespace, "docker-registry", ["serve", join(folder, "config.yml")])
    running.set(machine.namespace, { folder, registry: spawn(...command, { stdio: "ignore" }) })
  },
  remove: async ({ machine }) => {
    const { registry, folder } = running.get(machine.namespace) ?? {}
    registry?.kill()
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  },
}
