import { lookup, Resolver } from "node:dns"
import { readFileSync } from "node:fs"
import { isIP } from "node:net"
import { join } from "node:path"

export interface ResolvedAddress {
  readonly address: string
  readonly family: number
}

const hostsFile = (): string =>
  process.platform === "win32"
    ? join(process.env.SystemRoot ?? "C:\\Windows", "System32\\drivers\\etc\\hosts")
    : "/etc/hosts"

const toAddress = (address: string): ResolvedAddress => ({ address, family: isIP(address) })

/** The addresses that a hosts file has for a name. */
export const addressesIn = (hosts: string, name: string): ReadonlyArray<ResolvedAddress> =>
  hosts.split("\n").flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/)
    return isIP(address) && names.some((one) => one.toLowerCase() === name) ? [toAddress(address)] : []
  })

/**
 * The addresses of a name, as the system would resolve it. Empty if it is unknown. The system's own look-up cannot be
 * cancelled and would keep the program from exiting, so it is used only once a name server has answered.
 */
export async function resolveName(hostname: string, signal: AbortSignal): Promise<ReadonlyArray<ResolvedAddress>> {
  const name = hostname.toLowerCase().replace(/^\[|\]$|\.$/g, "")
  if (isIP(name)) return [toAddress(name)]
  const written = addressesIn(readHosts(), name)
  if (written.length > 0) return written
  if (name === "localhost" || name.endsWith(".localhost")) return ["127.0.0.1", "::1"].map(toAddress)
  const resolver = new Resolver({ timeout: 1_000, tries: 2 })
  signal.addEventListener("abort", () => resolver.cancel())
  const ask = (type: "A" | "AAAA") =>
    new Promise<{ readonly found: ReadonlyArray<ResolvedAddress>; readonly isAnswered: boolean }>((done) =>
      resolver.resolve(name, type, (error, found) => {
        const isAnswered = error === null || error.code === "ENOTFOUND" || error.code === "ENODATA"
        done({ found: Array.isArray(found) ? found.map((one) => toAddress(String(one))) : [], isAnswered })
      }),
    )
  const answers = await Promise.all([ask("A"), ask("AAAA")])
  const found = answers.flatMap((answer) => answer.found)
  if (found.length > 0 || signal.aborted || !answers.every(({ isAnswered }) => isAnswered)) return found
  // The name servers do not know the name, but the system's resolver also tries search domains and other sources.
  return new Promise((done) => lookup(name, { all: true }, (_, all = []) => done(all)))
}

function readHosts(): string {
  try {
    return readFileSync(hostsFile(), "utf8")
  } catch {
    return ""
  }
}
