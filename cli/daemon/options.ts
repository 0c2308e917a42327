import { isIP } from "node:net"
import { homedir, networkInterfaces } from "node:os"
import * as Result from "effect/Result"
import { daemonSocket } from "../../client/connection/local-daemon.ts"
import { CliError } from "../../client/errors.ts"
import { parseDuration } from "../../core/go/duration.ts"
import { allowances } from "../../core/model/labels/values/offer.ts"
import { isLoopback, parseApiHost } from "../../nodes/daemon/api/listen.ts"
import {
  type DaemonConfig,
  dataPaths,
  type HostPort,
  parseEngine,
  parseHostPort,
  type TlsFiles,
} from "../../nodes/daemon/config.ts"
import { logFormats, logLevels } from "../../nodes/daemon/logging/log.ts"

type Env = Readonly<Record<string, string | undefined>>

/** Daemon options of the command line. "" and empty lists mean not given. */
export interface DaemonFlags {
  readonly allow: ReadonlyArray<string>
  readonly "data-dir": string
  readonly host: ReadonlyArray<string>
  readonly "election-timeout": string
  readonly engine: string
  readonly "listen-addr": string
  readonly "advertise-addr": string
  readonly "publish-addr": string
  readonly "data-path": string
  readonly dns: ReadonlyArray<string>
  readonly "node-name": string
  readonly "log-level": string
  readonly "log-format": string
  readonly "metrics-addr": string
  readonly "on-problem"?: string
  readonly "host-name": ReadonlyArray<string>
  readonly insecure: boolean
  readonly tlsverify: boolean
  readonly tlscacert: string
  readonly tlscert: string
  readonly tlskey: string
}

/** The daemon's configuration, from flags, then DRYDOCK_* variables, then defaults. */
export function daemonConfig(flags: DaemonFlags, env: Env): DaemonConfig {
  const root = process.getuid?.() === 0
  const tls = tlsFiles(flags, env)
  const insecure = flags.insecure || isTrue(env.DRYDOCK_INSECURE)
  const apiHosts = listOf(flags.host, env.DRYDOCK_HOSTS, [defaultHost(root, env)]).map((text) => {
    const host = Result.getOrElse(parseApiHost(text), (error) => refuse(`invalid --host ${error}`))
    if (host.type === "tcp" && !isLoopback(host.host) && !tls?.verify && !insecure) {
      return refuse(
        `--host ${text} allows remote access without authentication: use --tlsverify with --tlscacert, --tlscert and --tlskey, or --insecure to allow it`,
      )
    }
    return host
  })
  const advertise = choose(flags["advertise-addr"], env.DRYDOCK_ADVERTISE_ADDR, "")
  const nameServers = listOf(flags.dns, env.DRYDOCK_DNS, []).map((server) =>
    isIP(server) ? server : refuse(`invalid --dns ${server}: it must be an IP address`),
  )
  const allowed = listOf(flags.allow, env.DRYDOCK_ALLOW, [])
    .flatMap((text) => text.split(","))
    .map((text) => word("allow", text.trim(), allowances))
  const nodeName = choose(flags["node-name"], env.DRYDOCK_NODE_NAME, "")
  const metrics = choose(flags["metrics-addr"], env.DRYDOCK_METRICS_ADDR, "")
  const onProblem = choose(flags["on-problem"] ?? "", env.DRYDOCK_ON_PROBLEM, "")
  const electionTimeout = choose(flags["election-timeout"], env.DRYDOCK_ELECTION_TIMEOUT, "")
  const publishAddr = choose(flags["publish-addr"], env.DRYDOCK_PUBLISH_ADDR, wildcardAddress())
  const engine = choose(flags.engine, env.DRYDOCK_ENGINE, "unix:///var/run/docker.sock")
  return {
    dataDir: choose(flags["data-dir"], env.DRYDOCK_DATA_DIR, defaultDataDir(root, env)),
    apiHosts,
    ...(tls && { tls }),
    insecure,
    hostNames: listOf(flags["host-name"], env.DRYDOCK_HOST_NAMES, []).map((name) => name.toLowerCase()),
    engine: parseEngine(engine) ?? refuse(`invalid --engine ${engine}: expected unix:///path/to/docker.sock or sim:`),
    listenAddr: hostPort("listen-addr", choose(flags["listen-addr"], env.DRYDOCK_LISTEN_ADDR, "0.0.0.0:2377"), 2377),
    ...(advertise !== "" && { advertiseAddr: advertise }),
    ...(publishAddr === "none" ? { publishAddr: wildcardAddress(), opensNoPorts: true } : { publishAddr }),
    dataPath: word("data-path", choose(flags["data-path"], env.DRYDOCK_DATA_PATH, "auto"), dataPaths),
    ...(allowed.length > 0 && { allowed: [...new Set(allowed)] }),
    ...(nameServers.length > 0 && { nameServers }),
    ...(nodeName !== "" && { nodeName }),
    ...(electionTimeout !== "" && { electionTimeout_ms: parseElectionTimeout(electionTimeout) }),
    logLevel: word("log-level", choose(flags["log-level"], env.DRYDOCK_LOG_LEVEL, "info"), logLevels),
    logFormat: word("log-format", choose(flags["log-format"], env.DRYDOCK_LOG_FORMAT, "text"), logFormats),
    ...(onProblem !== "" && { onProblem }),
    ...(metrics !== "" && { metrics: hostPort("metrics-addr", metrics, 9323) }),
  }
}

/** All addresses of the machine, of both families where it has both. */
const wildcardAddress = (): string =>
  Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ family }) => family === "IPv6"))
    ? "::"
    : "0.0.0.0"

const refuse = (message: string): never => {
  throw new CliError(message, 125)
}

const choose = (flag: string, variable: string | undefined, usual: string): string =>
  flag !== "" ? flag : variable !== undefined && variable !== "" ? variable : usual

const listOf = (
  flags: ReadonlyArray<string>,
  variable: string | undefined,
  usual: ReadonlyArray<string>,
): ReadonlyArray<string> =>
  flags.length > 0 ? flags : variable !== undefined && variable !== "" ? variable.split(",") : usual

const isTrue = (text: string | undefined): boolean => text !== undefined && !["", "0", "no", "false"].includes(text)

function hostPort(flag: string, text: string, port: number): HostPort {
  const parsed = parseHostPort(text, port)
  if (!parsed) return refuse(`invalid --${flag} ${text}: expected address:port`)
  return parsed.host === "" ? { ...parsed, host: flag === "metrics-addr" ? "127.0.0.1" : "0.0.0.0" } : parsed
}

/** The range of --election-timeout. A shorter one would expire between two heartbeats of a busy leader. */
const electionTimeout_ms = { min: 300, max: 600_000 }

function parseElectionTimeout(text: string): number {
  const ms = Number(Result.getOrElse(parseDuration(text), () => 0n) / 1_000_000n)
  if (ms >= electionTimeout_ms.min && ms <= electionTimeout_ms.max) return ms
  return refuse(`invalid --election-timeout ${text}: expected a duration from 300ms to 10m, such as 5s`)
}

function word<W extends string>(flag: string, text: string, words: ReadonlyArray<W>): W {
  const found = words.find((one) => one === text)
  return found ?? refuse(`invalid --${flag} ${text}: expected one of ${words.join(", ")}`)
}

function tlsFiles(flags: DaemonFlags, env: Env): TlsFiles | undefined {
  const verify = flags.tlsverify || isTrue(env.DRYDOCK_TLS_VERIFY)
  const files = {
    caCert: choose(flags.tlscacert, env.DRYDOCK_TLS_CA_CERT, ""),
    cert: choose(flags.tlscert, env.DRYDOCK_TLS_CERT, ""),
    key: choose(flags.tlskey, env.DRYDOCK_TLS_KEY, ""),
  }
  if (!verify && files.cert === "" && files.key === "" && files.caCert === "") return undefined
  if (files.cert === "" || files.key === "") return refuse("TLS needs both --tlscert and --tlskey")
  if (verify && files.caCert === "") return refuse("--tlsverify needs --tlscacert")
  return { verify, ...files }
}

const defaultDataDir = (root: boolean, env: Env): string =>
  root ? "/var/lib/drydock" : `${env.XDG_DATA_HOME ?? `${homedir()}/.local/share`}/drydock`

const defaultHost = (root: boolean, env: Env): string =>
  root || env.XDG_RUNTIME_DIR === undefined ? `unix://${daemonSocket}` : `unix://${env.XDG_RUNTIME_DIR}/drydock.sock`
