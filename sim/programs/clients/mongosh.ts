import { textOf } from "../../../core/files/bytes.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { serverOf } from "../../docker/http/stream.ts"
import { parseUrl } from "../../docker/http/url.ts"
import { connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { Socket } from "../../docker/kernel/socket.ts"
import { mongoMethod } from "../applications/mongo/shell.ts"
import { runJavaScript } from "../runtimes/node/node.ts"
import { fail, optionOf, valuesOf } from "../tools/tool.ts"
import { isTerminal } from "./prompt.ts"

/** Health checks come every few seconds, and need no interpreter. Those about replica sets pass too, as there are none. */
const healthCheck = /\bping\b|stats\(\)\.ok|\brs\.\w+\(|serverStatus|isMaster|\bhello\(/

/** Runs JavaScript, whose commands go to the server as lines of JSON through descriptor 3. */
export function* mongosh(process: Process, line: CommandLine): Run<number> {
  const isScript = (word: string): boolean => word.endsWith(".js")
  const [target = ""] = line.operands.filter((word) => !isScript(word))
  const url = parseUrl(
    /[/:]/.test(target) ? target : `${optionOf(line, "host") ?? "127.0.0.1"}/${target}`,
    Number(optionOf(line, "port") ?? 27017),
  )
  const connection = yield* connectTo(process, url.host, url.port, 10_000)
  if (connection.error) return yield* fail(process, `MongoNetworkError: ${url.host}:${url.port}: ${connection.error}`)
  const [given, scripts] = [valuesOf(line, "eval"), [...line.operands.filter(isScript), ...valuesOf(line, "f", "file")]]
  const reads = given.length + scripts.length === 0
  const isTyped = reads && isTerminal(process, 0)
  const input = reads && !isTyped ? yield* process.readAll() : ""
  const all = (given.join("\n") + input).trim()
  if (!all.includes("\n") && healthCheck.test(all)) {
    yield* process.write(/^(quit|exit)\(/.test(all) ? "" : all.includes(".ok") ? "1\n" : "{ ok: 1 }\n")
    return 0
  }
  if (reads && !isTyped && all === "") return 0

  const [own, other] = Socket.pair()
  let received = ""
  other.receive((data) => {
    received += data
    if (!data.endsWith("\n")) return
    const response = serverOf(connection)?.answer?.({ method: mongoMethod, path: "", body: received })
    received = ""
    other.send(`${response?.status === 200 ? response.body : '{"code":115,"errmsg":"not simulated: this server"}'}\n`)
  })
  process.setDescriptor(3, own.through(connection.route))
  const database = url.path.replace(/^\/|\?.*/g, "") || "test"
  const settings = textOf(JSON.stringify({ database, given, scripts, input, isTyped }))
  return yield* runJavaScript(process, { source: `process.getBuiltinModule("packages/mongo-shell")(${settings})` })
}
