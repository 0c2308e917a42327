import { mongoMethod } from "../applications/mongo/shell.ts"
import type { CommandLine } from "../engine/options.ts"
import { connectTo } from "../kernel/connect.ts"
import type { Process, Run } from "../kernel/process.ts"
import { serverOf } from "../protocols/stream.ts"
import { parseUrl } from "../protocols/url.ts"
import { complain, fail, optionOf, valuesOf } from "../tools/tool.ts"
import { readCommand } from "./prompt.ts"

/** Commands are recognised, not run as JavaScript. One that is not says so, and passes as a health check. */
export function* mongosh(process: Process, line: CommandLine): Run<number> {
  const [target = ""] = line.operands
  const url = parseUrl(
    /[/:]/.test(target) ? target : `${optionOf(line, "host") ?? "127.0.0.1"}/${target}`,
    Number(optionOf(line, "port") ?? 27017),
  )
  const given = [...valuesOf(line, "eval")]
  const isGiven = given.length > 0
  let database = url.path.replace(/^\/|\?.*/g, "") || "test"
  for (
    let text: string | undefined = "";
    text !== undefined;
    text = isGiven ? given.shift() : yield* readCommand(process, `${database}> `)
  ) {
    const connection = yield* connectTo(process, url.host, url.port, 10_000)
    if (connection.error) return yield* fail(process, `MongoNetworkError: ${url.host}:${url.port}: ${connection.error}`)
    for (const command of text
      .split(/;\s*(?=db\.|$)/)
      .map((one) => one.trim())
      .filter(Boolean)) {
      const response = serverOf(connection)?.answer?.({ method: mongoMethod, path: database, body: command })
      if (response?.status === 200) yield* process.write(`${response.body}\n`)
      else if (/\bping\b|stats\(\)\.ok/.test(command))
        yield* process.write(command.includes(".ok") ? "1\n" : "{ ok: 1 }\n")
      else if (command.startsWith("use ")) {
        database = command.slice(4).trim()
        yield* process.write(`switched to db ${database}\n`)
      } else yield* complain(process, `not simulated: ${command}`)
    }
  }
  return 0
}
