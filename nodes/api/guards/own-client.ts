import { execFileSync, spawnSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import type { Socket } from "node:net"
import { endianness } from "node:os"
import { parseAddress } from "../../../core/ip.ts"
import { reportUnless } from "../../../core/unexpected.ts"

/** The two ends of a connection, as the server sees them. */
export interface Ends {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
}

const known = new WeakMap<Socket, boolean>()

/** Whether the client is a local process of the same user or of root, or of the user who has started this one with sudo. False if that cannot be determined. */
export function isOwnClient(socket: Socket): boolean {
  const before = known.get(socket)
  if (before !== undefined) return before
  const uid = existsSync(tables[0]) ? ownerInTable(socket) : ownerByLsof(socket)
  const isOwn = uid !== undefined && ownUsers().includes(uid)
  known.set(socket, isOwn)
  return isOwn
}

const ownUsers = (): ReadonlyArray<number | undefined> => {
  const uid = process.getuid?.()
  return [0, uid, uid === 0 && process.env.SUDO_UID ? Number(process.env.SUDO_UID) : undefined]
}

let canIdentify: boolean | undefined

/**
 * Whether this system tells which user a local client belongs to. Ask only while this process listens on a port. The
 * answer depends on no connection, so that no client can hide from it.
 */
export function canIdentifyClients(): boolean {
  // Some sandboxes have the tables, but list no socket in them.
  canIdentify ??= existsSync(tables[0])
    ? tables.some((table) => existsSync(table) && /^\s*\d+: /m.test(readFileSync(table, "latin1")))
    : process.getuid !== undefined && spawnSync("lsof", ["-v"], { stdio: "ignore" }).error === undefined
  return canIdentify
}

const tables = ["/proc/net/tcp", "/proc/net/tcp6"] as const

/** The user ID of a connection's client on Linux, where /proc lists the owner of every socket. */
function ownerInTable(ends: Ends): number | undefined {
  const client = [placeOf(ends.remoteAddress, ends.remotePort), placeOf(ends.localAddress, ends.localPort)]
  for (const table of tables) {
    const lines = existsSync(table) ? readFileSync(table, "latin1").split("\n") : []
    for (const line of lines) {
      const [, local = "", remote = "", , , , , uid, , inode] = line.trim().split(/\s+/)
      // Skip closed sockets: they are listed with uid 0, and would pass for root's.
      if (inode === "0") continue
      if (short(local) === client[0] && short(remote) === client[1]) return Number(uid)
    }
  }
  return undefined
}

/** Formats an address and port as in /proc/net/tcp: 32-bit words in the host's byte order. */
function placeOf(address = "", port = 0): string | undefined {
  const bytes = parseAddress(address)?.toByteArray()
  if (bytes === undefined) return undefined
  const words = Array.from({ length: bytes.length / 4 }, (_, i) => bytes.slice(4 * i, 4 * i + 4))
  const hex = words.flatMap((word) => (endianness() === "LE" ? word.toReversed() : word))
  return short(`${Buffer.from(hex).toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase())
}

/** Strips the prefix of an IPv4-mapped IPv6 address. */
const short = (place: string): string => place.replace(/^0{16}(FFFF0000|0000FFFF)(?=.{8}:)/, "")

/**
 * The user ID of a connection's client according to lsof, for systems without /proc. lsof lists only the user's own
 * processes, or all for root.
 */
export function ownerByLsof({ remotePort, localPort }: Ends, timeout = 5_000): number | undefined {
  if (remotePort === undefined || localPort === undefined) return undefined
  try {
    const args = ["-nP", "-a", `-iTCP:${remotePort}`, "-sTCP:ESTABLISHED", "-Fun"]
    const text = execFileSync("lsof", args, { encoding: "latin1", stdio: ["ignore", "pipe", "ignore"], timeout })
    let uid: number | undefined
    for (const line of text.split("\n")) {
      if (line.startsWith("u")) uid = Number(line.slice(1))
      if (line.startsWith("n") && new RegExp(`:${remotePort}->.*:${localPort}$`).test(line)) return uid
    }
  } catch (error) {
    reportUnless("cannot ask lsof for the user of a connection", error, "ENOENT", 1)
  }
  return undefined
}
