import type { CommandLine } from "../../docker/engine/options.ts"
import { serverOf } from "../../docker/http/stream.ts"
import { parseUrl } from "../../docker/http/url.ts"
import { connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { formatResp, parseResp, type Reply } from "../protocols/resp.ts"
import { warn } from "../tools/refusal.ts"
import { fail, hasOption, optionOf } from "../tools/tool.ts"
import { isTerminal, readCommand, unknownServer } from "./prompt.ts"

const socket = 3

/** Undefined: the server has closed the connection. */
function* receive(process: Process): Run<Reply | undefined> {
  for (let received = ""; ; ) {
    const data = yield* process.read(socket)
    if (data === "") return undefined
    received += data
    const [reply, end] = parseResp(received) ?? []
    if (end === undefined) continue
    process.descriptor(socket).putBack(received.slice(end))
    return reply
  }
}

function format(reply: Reply, isRaw: boolean): string {
  if (reply === null) return isRaw ? "" : "(nil)"
  if (typeof reply === "number") return isRaw ? `${reply}` : `(integer) ${reply}`
  if (typeof reply === "string") return isRaw || reply.startsWith("# ") ? reply : JSON.stringify(reply)
  if ("status" in reply) return reply.status
  if ("error" in reply) return isRaw ? `${reply.error}\n` : `(error) ${reply.error}`
  const items = reply.map((item) => format(item, isRaw))
  return isRaw
    ? items.join("\n")
    : items.map((item, at) => `${at + 1}) ${item.replaceAll("\n", "\n   ")}`).join("\n") || "(empty array)"
}

const wordsOf = (line: string): ReadonlyArray<string> =>
  [...line.matchAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'|[^ \t]+/g)].map(
    ([word, double, single]) => double?.replace(/\\(.)/g, "$1") ?? single ?? word,
  )

/** `redis-cli -h redis set key value`; without a command, those of standard input. */
export function* redisCli(process: Process, line: CommandLine): Run<number> {
  const url = parseUrl(optionOf(line, "u") ?? "127.0.0.1", 6379)
  const [host, port] = [optionOf(line, "h") ?? url.host, Number(optionOf(line, "p") ?? url.port)]
  const connection = yield* connectTo(process, host, port, 10_000)
  if (connection.error)
    return yield* fail(process, `Could not connect to Redis at ${host}:${port}: ${connection.error}`)
  const stream = serverOf(connection)?.open?.()
  if (stream === undefined) {
    if (line.operands[0]?.toLowerCase() !== "ping") return yield* unknownServer(process)
    yield* process.write("PONG\n")
    return 0
  }
  process.setDescriptor(socket, stream)
  const password = optionOf(line, "a", "pass") ?? url.user?.replace(/^[^:]*:/, "") ?? process.env.get("REDISCLI_AUTH")
  for (const [command, value] of Object.entries({ AUTH: password, SELECT: optionOf(line, "n") })) {
    if (value === undefined) continue
    stream.send(formatResp([command, value]))
    const said = format((yield* receive(process)) ?? null, true)
    if (said !== "OK") yield* process.write(`${command} failed: ${said}`, 2)
  }
  const isRaw = hasOption(line, "raw", "scan") || !(isTerminal(process, 1) || hasOption(line, "no-raw"))
  function* run(words: ReadonlyArray<string>): Run<number> {
    stream?.send(formatResp(words))
    for (;;) {
      const reply = yield* receive(process)
      if (reply === undefined) return yield* fail(process, "Error: Server closed the connection")
      const text = format(reply, isRaw)
      if ("error" in Object(reply) && text.includes("not simulated")) return yield* fail(process, text.trimEnd())
      yield* process.write(`${text}\n`)
      if (/^info$/i.test(words[0] ?? "") && typeof reply === "string") warn(process, "most fields of INFO")
      if (!/^p?subscribe$/i.test(words[0] ?? "")) return Number(hasOption(line, "e") && "error" in Object(reply))
    }
  }
  if (hasOption(line, "scan")) return yield* run(["KEYS", optionOf(line, "pattern") ?? "*"])
  if (line.operands.length > 0) return yield* run(line.operands)
  for (;;) {
    const text = yield* readCommand(process, `${host}:${port}> `)
    if (text === undefined) return 0
    if (text.trim() !== "" && (yield* run(wordsOf(text))) !== 0 && !isTerminal(process, 0)) return 1
  }
}
