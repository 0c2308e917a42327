import * as Result from "effect/Result"
import { bool, type FlagValues, list, text } from "../../cli/args/flag.ts"
import { CliError } from "../../client/errors.ts"
import { bytesOf } from "../../core/files/bytes.ts"
import type { AppRequest, AppResponse } from "../../sim/docker/http/request.ts"
import { failureTexts } from "../../sim/ports/exchange.ts"
import { writeFileSync } from "../platform/files.ts"
import { basename, resolve } from "../platform/path.ts"
import { parsed } from "./arguments.ts"
import type { Streams } from "./async-program.ts"
import type { CommandedCluster } from "./docker.ts"

// HTTP to the ports that the simulated cluster publishes. Nothing goes to a real network. Exit codes are curl's.

const curlFlags = {
  silent: bool("Show no progress", { short: "s" }),
  "show-error": bool("Show errors", { short: "S" }),
  fail: bool("Fail on HTTP errors", { short: "f" }),
  include: bool("Show the response's headers", { short: "i" }),
  head: bool("Show only the headers", { short: "I" }),
  verbose: bool("Show the request and the response's headers", { short: "v" }),
  location: bool("Follow redirections", { short: "L" }),
  request: text("The request's method", { short: "X" }),
  header: list("A header of the request", { short: "H" }),
  data: list("Data to post", { short: "d" }),
  output: text("Write to a file", { short: "o" }),
  "write-out": text("Print this at the end, with %{http_code}", { short: "w" }),
  // Answers come at once, or never.
  "max-time": text("Ignored", { short: "m" }),
  "connect-timeout": text("Ignored"),
}

const redirections_max = 50

function urlOf(address: string, base?: URL): URL {
  const whole = base ? address : address.replace(/^(?!\w+:\/\/)/, "http://")
  if (!URL.canParse(whole, base?.href)) throw new CliError("URL rejected: Malformed input to a URL function", 3)
  return new URL(whole, base)
}

/** Throws CliError with curl's words and exit code. */
async function ask(cluster: CommandedCluster, url: URL, request: Omit<AppRequest, "path">): Promise<AppResponse> {
  const { hostname, pathname, search } = url
  const port = Number(url.port || (url.protocol === "https:" ? 443 : 80))
  const response = await cluster.visit(hostname, port, { ...request, path: pathname + search })
  if (response === "no such host")
    throw new CliError(`Could not resolve host: ${hostname} (there are only localhost and the cluster's machines)`, 6)
  return Result.getOrThrowWith(
    response,
    (code) => new CliError(`Failed to connect to ${hostname} port ${port}: ${failureTexts[code]}`, 7),
  )
}

/** The same, to the end of all redirections. */
async function follow(cluster: CommandedCluster, first: URL, request: Omit<AppRequest, "path">): Promise<AppResponse> {
  for (let [url, count] = [first, 0]; count < redirections_max; count++) {
    const response = await ask(cluster, url, count === 0 ? request : { method: "GET" })
    const [, location] = Object.entries(response.headers ?? {}).find(([name]) => /^location$/i.test(name)) ?? []
    if (location === undefined || Math.floor(response.status / 100) !== 3) return response
    url = urlOf(location, url)
  }
  throw new CliError(`Maximum (${redirections_max}) redirects followed`, 47)
}

/** `path`: "-" and "" are standard output. */
function save({ body }: AppResponse, path: string, { out, cwd }: Streams): void {
  if (path === "" || path === "-") out(Buffer.from(body, "latin1"))
  else if (path !== "/dev/null") writeFileSync(resolve(cwd, path), Buffer.from(body, "latin1"))
}

function requestOf({ data, header, head, request }: FlagValues<typeof curlFlags>): Omit<AppRequest, "path"> {
  const body = bytesOf(data.join("&"))
  const given = header
    .map((line) => line.split(/:\s*(.*)/))
    .map(([name = "", value = ""]) => [name.toLowerCase(), value])
  const headers = { ...(body && { "content-type": "application/x-www-form-urlencoded" }), ...Object.fromEntries(given) }
  return { method: request || (head ? "HEAD" : body ? "POST" : "GET"), headers, body }
}

const headOf = (first: string, headers: AppResponse["headers"] = {}, mark = ""): string =>
  [first, ...Object.entries(headers).map((pair) => pair.join(": ")), ""].map((line) => `${mark}${line}\n`).join("")

export async function curl(cluster: CommandedCluster, words: ReadonlyArray<string>, streams: Streams): Promise<number> {
  const { flags, args } = parsed("curl [OPTIONS] URL", words, curlFlags)
  const { out, err } = streams
  let status = 0
  try {
    const [url, request] = [urlOf(args[0] ?? ""), requestOf(flags)]
    const response = await (flags.location ? follow : ask)(cluster, url, request)
    status = response.status
    if (flags.verbose) {
      err(
        headOf(`${request.method} ${url.pathname}${url.search} HTTP/1.1`, { Host: url.host, ...request.headers }, "> "),
      )
      err(headOf(`HTTP/1.1 ${status}`, response.headers, "< "))
    }
    if (flags.fail && status >= 400) throw new CliError(`The requested URL returned error: ${status}`, 22)
    if (flags.include || flags.head) out(headOf(`HTTP/1.1 ${status}`, response.headers))
    if (!flags.head) save(response, flags.output, streams)
    return 0
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    if (!flags.silent || flags["show-error"]) err(`curl: (${error.exitCode}) ${error.message}\n`)
    return error.exitCode
  } finally {
    out(flags["write-out"].replaceAll("%{http_code}", String(status).padStart(3, "0")).replaceAll("\\n", "\n"))
  }
}

const wgetFlags = {
  quiet: bool("Say nothing", { short: "q" }),
  "output-document": text("Write to this file; - is standard output", { short: "O" }),
}

export async function wget(cluster: CommandedCluster, words: ReadonlyArray<string>, streams: Streams): Promise<number> {
  const { flags, args } = parsed("wget [OPTIONS] URL", words, wgetFlags)
  const url = urlOf(args[0] ?? "")
  const response = await follow(cluster, url, { method: "GET" }).catch(({ message }: Error) => {
    throw new CliError(`wget: ${message}`)
  })
  if (response.status >= 400) throw new CliError(`wget: server returned error: HTTP/1.1 ${response.status}`)
  const path = flags["output-document"] || basename(url.pathname) || "index.html"
  save(response, path, streams)
  if (!flags.quiet && path !== "-") streams.err(`'${path}' saved\n`)
  return 0
}
