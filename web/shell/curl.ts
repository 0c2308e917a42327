import { bool, list, text } from "../../cli/args/flag.ts"
import { CliError } from "../../cli/errors.ts"
import { bytesOf } from "../../sim/machine/files/bytes.ts"
import { parsed } from "./arguments.ts"
import type { Streams } from "./async-program.ts"
import type { CommandedCluster } from "./docker.ts"

const curlFlags = {
  silent: bool("Show no progress", { short: "s" }),
  "show-error": bool("Show errors", { short: "S" }),
  fail: bool("Fail on HTTP errors", { short: "f" }),
  include: bool("Show the response's headers", { short: "i" }),
  head: bool("Show only the headers", { short: "I" }),
  request: text("The request's method", { short: "X" }),
  header: list("A header of the request", { short: "H" }),
  data: list("Data to post", { short: "d" }),
}

/** HTTP to the ports that the simulated cluster publishes. Nothing goes to a real network. Exit codes are curl's. */
export async function curl(cluster: CommandedCluster, words: ReadonlyArray<string>, { out }: Streams): Promise<number> {
  const { flags, args } = parsed("curl [OPTIONS] URL", words, curlFlags)
  const address = (args[0] ?? "").replace(/^(?!\w+:\/\/)/, "http://")
  if (!URL.canParse(address)) throw new CliError("curl: (3) URL rejected: Malformed input to a URL function", 3)
  const { hostname, port, pathname, search } = new URL(address)
  if (hostname !== "localhost" && hostname !== "127.0.0.1")
    throw new CliError(`curl: (6) Could not resolve host: ${hostname} (published ports are at localhost)`, 6)
  const body = bytesOf(flags.data.join("&"))
  const given = flags.header
    .map((line) => line.split(/:\s*(.*)/))
    .map(([name = "", value = ""]) => [name.toLowerCase(), value])
  const headers = { ...(body && { "content-type": "application/x-www-form-urlencoded" }), ...Object.fromEntries(given) }
  const method = flags.request || (flags.head ? "HEAD" : body ? "POST" : "GET")
  const failure = (code: number, text: string) =>
    new CliError(flags.silent && !flags["show-error"] ? "" : `curl: (${code}) ${text}`, code)
  const response = await cluster.visit(Number(port || 80), { method, path: pathname + search, headers, body })
  if (response === undefined)
    throw failure(7, `Failed to connect to ${hostname} port ${port || 80}: Connection refused`)
  if (flags.fail && response.status >= 400) throw failure(22, `The requested URL returned error: ${response.status}`)
  if (flags.include || flags.head)
    out(
      `HTTP/1.1 ${response.status}\n${Object.entries(response.headers ?? {})
        .map(([name, value]) => `${name}: ${value}\n`)
        .join("")}\n`,
    )
  if (!flags.head) out(Buffer.from(response.body, "latin1"))
  return 0
}
