import { readFileSync, statSync } from "node:fs"
import { isIP } from "node:net"
import { jsonOr, reportUnless, unreadable } from "../../../core/unexpected.ts"
import { objectAt } from "../../api/http/json.ts"

/** How this host resolves names, as its engine sees it. */
export interface HostResolver {
  readonly nameServers: ReadonlyArray<string>
  readonly options: ReadonlyArray<string>
}

export interface HostResolverOptions {
  /** Name servers to use instead of those in the files. */
  readonly nameServers?: ReadonlyArray<string>
  readonly resolvConf?: string
  /** The file with the servers that systemd-resolved itself asks. */
  readonly resolved?: string
  /** The engine's configuration, whose name servers and options come first. */
  readonly engine?: string
}

/**
 * The address of systemd-resolved's stub resolver. It knows names that its upstream servers do not: those of
 * /etc/hosts, and of a VPN.
 */
export const resolvedStub = "127.0.0.53"

/** Reads the host's resolver settings, and again whenever one of their files changes. */
export function hostResolver({
  nameServers = [],
  resolvConf = "/etc/resolv.conf",
  resolved = "/run/systemd/resolve/resolv.conf",
  engine = "/etc/docker/daemon.json",
}: HostResolverOptions = {}): () => HostResolver {
  const files = [resolvConf, resolved, engine]
  let state: string | undefined
  let known: HostResolver = { nameServers: [], options: [] }
  return () => {
    const now = files.map(stateOf).join()
    if (now !== state) {
      state = now
      const own = parseResolvConf(readText(resolvConf))
      const isStub = own.nameServers.length === 1 && own.nameServers[0] === resolvedStub
      const host = isStub && readText(resolved) !== "" ? parseResolvConf(readText(resolved)) : own
      const ofHost = isStub ? [...new Set([resolvedStub, ...host.nameServers])] : host.nameServers
      const ofEngine = parseEngineConfig(readText(engine))
      known = {
        nameServers: [nameServers, ofEngine.nameServers].find((servers) => servers.length > 0) ?? ofHost,
        options: ofEngine.options.length > 0 ? ofEngine.options : host.options,
      }
    }
    return known
  }
}

/** Parses resolv.conf(5). */
export function parseResolvConf(text: string): HostResolver {
  const lines = text.split("\n").map((line) => line.trim().split(/\s+/))
  const after = (word: string) => lines.filter(([first]) => first === word).map(([, ...rest]) => rest)
  return {
    nameServers: after("nameserver").flatMap(([server = ""]) => (isIP(server) ? [server] : [])),
    options: after("options").flat(),
  }
}

function parseEngineConfig(text: string): HostResolver {
  const config = readJson(text)
  const texts = (value: unknown) => (Array.isArray(value) ? value.filter((one) => typeof one === "string") : [])
  return { nameServers: texts(config.dns).filter((one) => isIP(one)), options: texts(config["dns-opts"]) }
}

function readJson(text: string): Readonly<Record<string, unknown>> {
  return objectAt(jsonOr(text))
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8")
  } catch (error) {
    reportUnless("cannot read the host's DNS settings", error, ...unreadable)
    return ""
  }
}

function stateOf(path: string): string {
  const found = statSync(path, { throwIfNoEntry: false })
  return found ? `${found.ino} ${found.mtimeMs} ${found.size}` : ""
}
