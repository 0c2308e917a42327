import { textOf } from "../../../core/files/bytes.ts"
import type { Millis } from "../../../core/instant.ts"
import { outside } from "../../docker/engine/networks/local-sandbox.ts"
import { type CommandLine, pairOf } from "../../docker/engine/options.ts"
import { headerOf, reasonOf } from "../../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../../docker/http/request.ts"
import { parseUrl, type Url } from "../../docker/http/url.ts"
import { downloadNote, downloadOf } from "../../docker/images/downloads.ts"
import { type Attempt, connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { httpRequest } from "../protocols/http.ts"
import { warn } from "../tools/refusal.ts"
import { fail, hasOption, optionOf, readInputs, secondsOf, valuesOf } from "../tools/tool.ts"

/** Ports of servers that speak something else than HTTP. */
const otherProtocols: ReadonlySet<number> = new Set([3306, 5432, 5672, 6379, 27017])

interface Exchange {
  readonly url: Url
  readonly connection: Attempt
  readonly response?: AppResponse | undefined
  readonly isLate?: boolean
}

interface Limits {
  readonly connect_ms: Millis
  readonly response_ms: Millis
  readonly redirects: number
}

function* exchange(process: Process, url: Url, request: Omit<AppRequest, "path">, limits: Limits): Run<Exchange> {
  const until = process.kernel.now + limits.response_ms
  const connection = yield* connectTo(process, url.host, url.port, limits.connect_ms)
  if (connection.error || otherProtocols.has(url.port))
    return { url, connection, isLate: connection.state === "silent" }
  if (connection.address === outside) warn(process, `the internet: nothing is downloaded from ${url.host}`)
  const body = downloadOf(url)
  if (body) return { url, connection, response: { status: 200, body } }
  const headers = { ...(!headerOf(request.headers, "host") && { Host: url.authority }), ...request.headers }
  const response = yield* httpRequest(
    process,
    connection,
    { ...basic(url.user), ...request, headers, path: url.path || "/" },
    until,
  )
  const location = response && Math.floor(response.status / 100) === 3 && headerOf(response.headers, "location")
  if (!location || limits.redirects === 0) return { url, connection, response, isLate: process.kernel.now >= until }
  const path = location.startsWith("/") ? location : `${url.path.replace(/\/[^/]*$/, "")}/${location}`
  const next = response.status < 307 && request.method === "POST" ? { ...request, method: "GET", body: "" } : request
  return yield* exchange(process, /^\w+:\/\//.test(location) ? parseUrl(location) : { ...url, path }, next, {
    ...limits,
    redirects: limits.redirects - 1,
  })
}

const basic = (user: string | undefined) =>
  user ? { authorization: `Basic ${Buffer.from(user, "latin1").toString("base64")}` } : {}

/** Of lines "Name: value"; a later one replaces an earlier one. */
function headersOf(lines: ReadonlyArray<string>): Record<string, string> {
  const pairs = lines.map((line) => line.split(/:\s*(.*)/s, 2))
  return Object.fromEntries(
    new Map(pairs.map(([name = "", value = ""]) => [name.toLowerCase(), [name, value]])).values(),
  )
}

const headLines = ({ status, headers = {} }: AppResponse): ReadonlyArray<string> => [
  `HTTP/1.1 ${status} ${reasonOf(status)}`,
  ...Object.entries(headers).flatMap(([name, values]) => values.split("\n").map((value) => `${name}: ${value}`)),
]

const fileNameOf = ({ path }: Url): string => path.replace(/[?#].*$/, "").replace(/^.*\//, "") || "index.html"
const form = "Content-Type: application/x-www-form-urlencoded"

function* save(process: Process, name: string, data: string): Run<void> {
  if (name === "-") yield* process.write(data)
  else process.open(name, "write").write(data)
}

/** A file that was to come from the internet says so, so that `sha256sum -c` can tell it from the user's own. */
const savedBody = ({ connection, response }: Pick<Exchange, "connection" | "response">, name: string): string =>
  response?.body || (connection.address === outside && name !== "-" ? `${downloadNote}\n` : "")

/** With busybox's messages. */
export function* wget(process: Process, line: CommandLine): Run<number> {
  const first = parseUrl(line.operands[0] ?? "")
  const say = (text: string) => process.write(hasOption(line, "q", "quiet") ? "" : `${text}\n`, 2)
  const body = line.options.get("post-data")
  const headers = headersOf(["User-Agent: Wget", ...(body ? [form] : []), ...valuesOf(line, "header")])
  const timeout_ms = secondsOf(line, "T", "timeout")
  const request = { method: body === undefined ? "GET" : "POST", headers, body: body ?? "" }
  const { url, connection, response, isLate } = yield* exchange(process, first, request, {
    connect_ms: timeout_ms,
    response_ms: timeout_ms,
    redirects: 16,
  })
  const { address, error } = connection
  if (address === undefined) return yield* fail(process, `wget: bad address '${url.authority}'`)
  yield* say(`Connecting to ${url.authority} (${address}:${url.port})`)
  if (response === undefined) {
    const why = error ? `can't connect to remote host (${address}): ${error}` : "error getting response"
    return yield* fail(process, `wget: ${isLate && Number.isFinite(timeout_ms) ? "download timed out" : why}`)
  }
  if (hasOption(line, "S", "server-response")) yield* process.write(`  ${headLines(response).join("\n  ")}\n`, 2)
  if (response.status >= 300) return yield* fail(process, `wget: server returned error: ${headLines(response)[0]}`)
  const name = optionOf(line, "O", "output-document") ?? [...valuesOf(line, "P"), fileNameOf(first)].join("/")
  if (hasOption(line, "spider")) yield* say("remote file exists")
  else {
    yield* say(name === "-" ? "writing to stdout" : `saving to '${name}'`)
    yield* save(process, name, savedBody({ connection, response }, name))
    yield* say(name === "-" ? "written to stdout" : `'${name}' saved`)
  }
  return 0
}

const boundary = "------------------------simulated"

/** Of `-F name=text` and `-F name=@file`. */
function* multipart(process: Process, fields: ReadonlyArray<string>): Run<string> {
  let body = ""
  for (const [name, value] of fields.map(pairOf)) {
    const [, path, type = "application/octet-stream"] = /^@([^;]+)(?:;type=([^;]+))?/.exec(value) ?? []
    const about = path ? `; filename="${path.replace(/^.*\//, "")}"\r\nContent-Type: ${type}` : ""
    const data = path ? (yield* readInputs(process, [path])).text : value
    body += `--${boundary}\r\nContent-Disposition: form-data; name="${name}"${about}\r\n\r\n${data}\r\n`
  }
  return `${body}--${boundary}--\r\n`
}

function* curlRequest(process: Process, line: CommandLine): Run<Omit<AppRequest, "path">> {
  const parts = [...valuesOf(line, "data-raw")]
  for (const data of valuesOf(line, "d", "data", "data-binary", "json"))
    parts.push(data.startsWith("@") ? (yield* readInputs(process, [data.slice(1)])).text : data)
  for (const data of valuesOf(line, "data-urlencode"))
    parts.push(data.replace(/^([^=]*=)?(.*)$/s, (_, name = "", value) => name + encodeURIComponent(textOf(value))))
  const upload = optionOf(line, "T", "upload-file")
  if (upload) parts.push((yield* readInputs(process, [upload])).text)
  const fields = valuesOf(line, "F", "form")
  if (fields.length > 0) parts.push(yield* multipart(process, fields))
  const type = hasOption(line, "json")
    ? ["Content-Type: application/json"]
    : fields.length > 0
      ? [`Content-Type: multipart/form-data; boundary=${boundary}`]
      : parts.length > 0 && !upload && !hasOption(line, "G", "get")
        ? [form]
        : []
  const method = hasOption(line, "I", "head") ? "HEAD" : upload ? "PUT" : type.length > 0 ? "POST" : "GET"
  const agent = `User-Agent: ${optionOf(line, "A", "user-agent") ?? "curl/8.14.1"}`
  const cookie = optionOf(line, "b", "cookie")
  return {
    method: optionOf(line, "X", "request") ?? method,
    headers: headersOf([agent, "Accept: */*", ...type, ...valuesOf(line, "H", "header")]),
    body: parts.join("&"),
    ...basic(optionOf(line, "u", "user")),
    ...(cookie && { cookie }),
  }
}

function curlFailure(
  { url, connection, response, isLate }: Exchange,
  line: CommandLine,
  lasted_ms: Millis,
): readonly [exitCode: number, why: string] | undefined {
  if (response)
    return response.status >= 400 && hasOption(line, "f", "fail", "fail-with-body")
      ? [22, `The requested URL returned error: ${response.status}`]
      : undefined
  if (connection.address === undefined) return [6, `Could not resolve host: ${url.host}`]
  if (isLate) return [28, `${connection.error ? "Connection" : "Operation"} timed out after ${lasted_ms} milliseconds`]
  if (connection.error === undefined) return [52, "Empty reply from server"]
  return [7, `Failed to connect to ${url.host} port ${url.port} after ${lasted_ms} ms: Couldn't connect to server`]
}

export function* curl(process: Process, line: CommandLine): Run<number> {
  const targets = [...valuesOf(line, "url"), ...line.operands]
  if (targets.length === 0) return yield* fail(process, "curl: (2) no URL specified", 2)
  // The health check of a task must not fail for what the simulation lacks.
  if (hasOption(line, "unix-socket"))
    return yield* fail(process, "curl: Unix sockets are not simulated", process.kernel.policy.skipsGaps ? 0 : 7)
  const request = yield* curlRequest(process, line)
  const query = hasOption(line, "G", "get") ? request.body : ""
  // A word that names no server may be the value of an option that is not known here.
  const urls = targets.filter((target, at) => at === 0 || /[/:]/.test(target))
  let exitCode = 0
  for (const [at, target] of urls.entries()) {
    const url = parseUrl(query ? `${target}${target.includes("?") ? "&" : "?"}${query}` : target)
    exitCode = yield* transfer(
      process,
      line,
      url,
      query ? { ...request, body: "" } : request,
      valuesOf(line, "o", "output")[at],
    )
  }
  return exitCode
}

function* transfer(
  process: Process,
  line: CommandLine,
  url: Url,
  request: Omit<AppRequest, "path">,
  output: string | undefined,
): Run<number> {
  const limits = {
    connect_ms: secondsOf(line, "m", "max-time", "connect-timeout"),
    response_ms: secondsOf(line, "m", "max-time"),
    redirects: hasOption(line, "L", "location") ? 50 : 0,
  }
  const isSilent = hasOption(line, "s", "silent") && !hasOption(line, "S", "show-error")
  for (let retries = Number(optionOf(line, "retry")) || 0; ; retries--) {
    const start = process.kernel.now
    const done = yield* exchange(process, url, request, limits)
    const [exitCode = 0, why] = curlFailure(done, line, process.kernel.now - start) ?? []
    const { response } = done
    if (why && !isSilent) yield* process.write(`curl: (${exitCode}) ${why}\n`, 2)
    if (why && retries > 0 && (done.isLate || hasOption(line, "retry-connrefused", "retry-all-errors"))) {
      yield* process.sleep(1_000 * (Number(optionOf(line, "retry-delay")) || 1))
      continue
    }
    if (response && hasOption(line, "v", "verbose")) yield* process.write(`< ${headLines(response).join("\n< ")}\n`, 2)
    const dump = optionOf(line, "D", "dump-header")
    if (response && dump) yield* save(process, dump, `${headLines(response).join("\r\n")}\r\n\r\n`)
    if (response && (!why || hasOption(line, "fail-with-body"))) {
      const head = hasOption(line, "I", "head", "i", "include") ? `${headLines(response).join("\r\n")}\r\n\r\n` : ""
      const name = output ?? (hasOption(line, "O", "remote-name") ? fileNameOf(url) : "-")
      yield* save(process, name, request.method === "HEAD" ? head : head + savedBody(done, name))
    }
    const format = (optionOf(line, "w", "write-out") ?? "").replaceAll("\\n", "\n")
    const status = String(response?.status ?? "000")
    const variables: ReadonlyMap<string, string> = new Map(
      Object.entries({
        http_code: status,
        response_code: status,
        content_type: headerOf(response?.headers, "content-type") ?? "",
        redirect_url: headerOf(response?.headers, "location") ?? "",
        size_download: String(response?.body.length ?? 0),
        url_effective: `http://${done.url.authority}${done.url.path || "/"}`,
        time_total: "0.001000",
      }),
    )
    for (const [whole, name = ""] of format.matchAll(/%\{(\w+)\}/g)) if (!variables.has(name)) warn(process, whole)
    yield* process.write(format.replace(/%\{(\w+)\}/g, (whole, name) => variables.get(name) ?? whole))
    return exitCode
  }
}
