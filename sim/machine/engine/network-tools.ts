import type { Millis } from "../../../core/instant.ts"
import { type CommandLine, parseOptions } from "./options.ts"
import { type Connection, type NetworkSandbox, waits } from "./sandbox.ts"

/** What a command says, and how it ends. Bytes as latin1. */
export interface CommandOutput {
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number
}

/** Output, exit code and duration of a command that uses the network. */
export interface NetworkOutput extends CommandOutput {
  readonly lasts_ms: Millis
  /** A file that it saves. */
  readonly saved?: { readonly name: string; readonly data: string }
}

type NetworkTool = (line: CommandLine, sandbox: NetworkSandbox) => NetworkOutput

/** The commands that ask the network, with their options that take a value. */
const tools: ReadonlyMap<string, readonly [run: NetworkTool, ...valued: ReadonlyArray<string>]> = new Map([
  ["nslookup", [nslookup]],
  ["getent", [getent]],
  ["ping", [ping, ..."cWwisItpM"]],
  ["nc", [nc, ..."wpseiofX"]],
  ["wget", [wget, ..."OTtoPUY", "output-document", "timeout", "tries", "header", "post-data", "user-agent"]],
  ["curl", [curl, ..."oHdXmuAbceFTwxKECDrUQtyYz", ...longCurl()]],
  ["pg_isready", [pgIsReady, ..."hpdUt", "host", "port", "dbname", "username", "timeout"]],
  ["redis-cli", [redisCli, ..."hpaun"]],
  ["mysqladmin", [client(3306, "mysqld is alive"), ..."hPup", "host", "port", "user", "password"]],
  ["mariadb-admin", [client(3306, "mysqld is alive"), ..."hPup", "host", "port", "user", "password"]],
  ["mongosh", [client(27017, "{ ok: 1 }"), "eval", "host", "port"]],
])

function longCurl(): ReadonlyArray<string> {
  return "output header data request max-time connect-timeout user retry retry-delay retry-max-time write-out".split(
    " ",
  )
}

export const isNetworkTool = (name: string): boolean => tools.has(name)

/**
 * Runs a command that uses the network, with busybox's messages where busybox has it. If no network is simulated, it
 * succeeds silently.
 */
export function runNetworkTool(
  name: string,
  args: ReadonlyArray<string>,
  sandbox: NetworkSandbox | undefined,
): NetworkOutput {
  const [run, ...valued] = tools.get(name) ?? [undefined]
  return run && sandbox ? run(parseOptions(args, valued), sandbox) : output({})
}

const output = (more: Partial<NetworkOutput>): NetworkOutput => ({
  stdout: "",
  stderr: "",
  exitCode: 0,
  lasts_ms: 0,
  ...more,
})

const isAddress = (host: string): boolean => /^\d{1,3}(\.\d{1,3}){3}$/.test(host)

/** The address that a client takes of those that a host has. */
function addressOf(host: string, sandbox: NetworkSandbox): string | undefined {
  if (isAddress(host)) return host
  return host === "localhost" ? "127.0.0.1" : sandbox.resolve(host)?.[0]
}

const errors: Readonly<Record<Connection["state"], string>> = {
  open: "",
  refused: "Connection refused",
  unreachable: "No route to host",
  silent: "Connection timed out",
}

/** Of an option that gives seconds; for ever without it. */
function secondsOf({ options }: CommandLine, ...names: ReadonlyArray<string>): Millis {
  const given = names.map((name) => Number(options.get(name) || Number.NaN)).filter((value) => value > 0)
  return Math.min(...given) * 1_000
}

function nslookup({ operands: [name = ""] }: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const server = "Server:\t\t127.0.0.11\nAddress:\t127.0.0.11:53\n\n"
  const addresses = sandbox.resolve(name)
  // It asks for IPv4 and IPv6 addresses, and says both answers.
  if (addresses === undefined)
    return output({ stdout: `${server}${`** server can't find ${name}: NXDOMAIN\n\n`.repeat(2)}`, exitCode: 1 })
  const found = addresses.map((address) => `Name:\t${name}\nAddress: ${address}\n`).join("")
  const answer = "Non-authoritative answer:\n"
  return output({ stdout: `${server}${answer}${found}\n${answer}\n` })
}

/** Only the databases of hosts are the network's. */
function getent({ operands: [database = "", name = ""] }: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  if (!/^a?hosts/.test(database)) return output({})
  const addresses = name === "localhost" ? ["127.0.0.1"] : (sandbox.resolve(name) ?? [])
  const stdout = addresses.map((address) => `${address.padEnd(15)} ${name}\n`).join("")
  return output({ stdout, exitCode: addresses.length > 0 ? 0 : 2 })
}

function ping(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const { options, operands } = line
  const host = operands[0] ?? ""
  const address = addressOf(host, sandbox)
  if (address === undefined) return output({ stderr: `ping: bad address '${host}'\n`, exitCode: 1 })
  const count = Math.max(1, Math.min(Number(options.get("c") ?? 1) || 1, 1_000))
  const answered = sandbox.connect(address).state === "open"
  const time = "0.100"
  const replies = Array.from({ length: answered ? count : 0 }, (_, seq) =>
    options.has("q") ? "" : `64 bytes from ${address}: seq=${seq} ttl=64 time=${time} ms\n`,
  )
  const stdout = [
    `PING ${host} (${address}): 56 data bytes\n`,
    ...replies,
    `\n--- ${host} ping statistics ---\n`,
    `${count} packets transmitted, ${replies.length} packets received, ${answered ? 0 : 100}% packet loss\n`,
    answered ? `round-trip min/avg/max = ${time}/${time}/${time} ms\n` : "",
  ].join("")
  const last_ms = answered ? 0 : Math.min(10_000, secondsOf(line, "W"))
  const lasts_ms = Math.min((count - 1) * 1_000 + last_ms, secondsOf(line, "w"))
  return output({ stdout, exitCode: answered ? 0 : 1, lasts_ms })
}

/** Whether it verifies a port (-z) or would send its empty input makes no difference. */
function nc(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const [host = "", port = ""] = line.operands
  const address = addressOf(host, sandbox)
  if (address === undefined) return output({ stderr: `nc: bad address '${host}'\n`, exitCode: 1 })
  const { state, lasts_ms } = attempt(sandbox, address, Number(port), secondsOf(line, "w"))
  const verbosity = line.options.has("v") ? 1 + (line.options.get("v") ?? "").length : 0
  const target = `${host} (${address}:${port})`
  if (state === "open") return output({ stderr: verbosity > 0 ? `${target} open\n` : "", lasts_ms })
  // Refusals are what a scan expects: they are told to those only who ask twice.
  const verbose = verbosity > 1 || (verbosity === 1 && state !== "refused")
  return output({ stderr: verbose ? `nc: ${target}: ${errors[state]}\n` : "", exitCode: 1, lasts_ms })
}

function attempt(
  sandbox: NetworkSandbox,
  address: string,
  port: number,
  timeout_ms: Millis,
): Connection & { readonly lasts_ms: Millis } {
  const connection = sandbox.connect(address, port)
  const lasts_ms = waits[connection.state]
  return lasts_ms > timeout_ms ? { state: "silent", lasts_ms: timeout_ms } : { ...connection, lasts_ms }
}

/** Ports of servers that speak something else than HTTP. */
const otherProtocols: ReadonlySet<number> = new Set([3306, 5432, 5672, 6379, 27017])

interface Url {
  readonly host: string
  readonly port: number
  readonly path: string
}

/** The name under which a page is saved. */
const fileNameOf = (path: string): string => path.replace(/[?#].*$/, "").replace(/^.*\//, "") || "index.html"

function parseUrl(text: string): Url {
  const [, scheme = "http", host = "", port, path = ""] =
    /^(?:(\w+):\/\/)?(?:[^/@]*@)?([^/:?#]*)(?::(\d+))?(.*)/.exec(text) ?? []
  return { host, port: Number(port ?? (scheme === "https" ? 443 : 80)), path: path || "/" }
}

/** Undefined: the server has no such page. */
export function pageOf(connection: Connection, path: string): string | undefined {
  const server = connection.state === "open" ? connection.server : undefined
  const answer = server?.answer?.({ method: "GET", path })
  if (answer) return answer.status < 400 ? answer.body : undefined
  if (server?.page) return server.page(path)
  return server ? `Hostname: ${server.hostname}\nName: ${server.name}\n` : ""
}

function wget(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const { options, operands } = line
  const { host, port, path } = parseUrl(operands[0] ?? "")
  const quiet = options.has("q") || options.has("quiet")
  const address = addressOf(host, sandbox)
  const authority = /:\d+/.test(operands[0] ?? "") ? `${host}:${port}` : host
  if (address === undefined) return output({ stderr: `wget: bad address '${authority}'\n`, exitCode: 1 })
  const begin = quiet ? "" : `Connecting to ${authority} (${address}:${port})\n`
  const timeout_ms = secondsOf(line, "T", "timeout")
  const connection = attempt(sandbox, address, port, timeout_ms)
  const { state, lasts_ms } = connection
  const failed = (why: string) => output({ stderr: `${begin}wget: ${why}\n`, exitCode: 1, lasts_ms })
  if (state !== "open") {
    if (lasts_ms === timeout_ms) return failed("download timed out")
    return failed(`can't connect to remote host (${address}): ${errors[state]}`)
  }
  if (otherProtocols.has(port)) return failed("error getting response")
  const page = pageOf(connection, path)
  if (page === undefined) return failed("server returned error: HTTP/1.1 404 Not Found")
  if (options.has("spider")) return output({ stderr: quiet ? "" : `${begin}remote file exists\n`, lasts_ms })
  const file = options.get("O") ?? options.get("output-document") ?? fileNameOf(path)
  const [before, after] =
    file === "-" ? ["writing to stdout", "written to stdout"] : [`saving to '${file}'`, `'${file}' saved`]
  const saved = file === "-" ? {} : { saved: { name: file, data: page } }
  return output({
    ...saved,
    stdout: file === "-" ? page : "",
    stderr: quiet ? "" : `${begin}${before}\n${after}\n`,
    lasts_ms,
  })
}

function curl(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const { options, operands } = line
  const { host, port, path } = parseUrl(operands[0] ?? "")
  const isSilent = (options.has("s") || options.has("silent")) && !options.has("S") && !options.has("show-error")
  const written = (code: string): string =>
    (options.get("w") ?? options.get("write-out") ?? "")
      .replace(/%\{(?:http|response)_code\}/g, code)
      .replaceAll("\\n", "\n")
  const failed = (exitCode: number, why: string, lasts_ms = 0) =>
    output({ stdout: written("000"), stderr: isSilent ? "" : `curl: (${exitCode}) ${why}\n`, exitCode, lasts_ms })
  const address = addressOf(host, sandbox)
  if (address === undefined) return failed(6, `Could not resolve host: ${host}`)
  const timeout_ms = secondsOf(line, "m", "max-time", "connect-timeout")
  const connection = attempt(sandbox, address, port, timeout_ms)
  const { state, lasts_ms } = connection
  if (state === "silent") return failed(28, `Connection timed out after ${lasts_ms} milliseconds`, lasts_ms)
  if (state !== "open") {
    return failed(
      7,
      `Failed to connect to ${host} port ${port} after ${lasts_ms} ms: Couldn't connect to server`,
      lasts_ms,
    )
  }
  if (otherProtocols.has(port)) return failed(52, "Empty reply from server")
  const isHead = options.has("I") || options.has("head")
  const isSaved = ["o", "O", "output"].some((name) => options.has(name) && options.get(name) !== "-")
  const found = pageOf(connection, path)
  const code = found === undefined ? "404" : "200"
  if (found === undefined && (options.has("f") || options.has("fail")))
    return failed(22, "The requested URL returned error: 404", lasts_ms)
  const page = isHead
    ? `HTTP/1.1 ${code} ${found === undefined ? "Not Found" : "OK"}\r\n\r\n`
    : (found ?? "Not Found\n")
  const name = options.get("o") ?? options.get("output") ?? fileNameOf(path)
  return output({
    stdout: `${isSaved ? "" : page}${written(code)}`,
    lasts_ms,
    ...(isSaved && { saved: { name, data: page } }),
  })
}

/** A database's own client, as health checks call it: its server answers, or nobody does. */
function client(defaultPort: number, answer: string): NetworkTool {
  return ({ options }, sandbox) => {
    const host = options.get("h") || options.get("host") || "127.0.0.1"
    const port = Number(options.get("P") ?? options.get("port") ?? options.get("p")) || defaultPort
    const address = addressOf(host, sandbox)
    if (address === undefined)
      return output({ stderr: `Could not connect to ${host}:${port}: Name does not resolve\n`, exitCode: 1 })
    const { state, lasts_ms } = attempt(sandbox, address, port, 10_000)
    if (state === "open") return output({ stdout: `${answer}\n`, lasts_ms })
    return output({ stderr: `Could not connect to ${host}:${port}: ${errors[state]}\n`, exitCode: 1, lasts_ms })
  }
}

/** `redis-cli -h redis set key value`; without a command it only looks whether somebody is there. */
function redisCli(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const tried = client(6379, "PONG")(line, sandbox)
  const [method, path = "", ...words] = line.operands
  const address = addressOf(line.options.get("h") || "127.0.0.1", sandbox)
  if (tried.exitCode !== 0 || method === undefined || address === undefined) return tried
  const connection = sandbox.connect(address, Number(line.options.get("p")) || 6379)
  const answer = connection.state === "open" && connection.server?.answer?.({ method, path, body: words.join(" ") })
  return answer ? { ...tried, stdout: `${answer.body}\n` } : tried
}

function pgIsReady(line: CommandLine, sandbox: NetworkSandbox): NetworkOutput {
  const given = line.options.get("h") ?? line.options.get("host")
  const port = Number(line.options.get("p") ?? line.options.get("port") ?? 5432)
  const address = addressOf(given ?? "localhost", sandbox)
  const connection = address === undefined ? undefined : attempt(sandbox, address, port, 3_000)
  const target = `${given ?? "/var/run/postgresql"}:${port}`
  if (connection?.state === "open") return output({ stdout: `${target} - accepting connections\n` })
  return output({ stdout: `${target} - no response\n`, exitCode: 2, lasts_ms: connection?.lasts_ms ?? 0 })
}
