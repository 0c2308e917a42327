import type { Millis } from "../../../core/instant.ts"
import { parseUrl } from "../../docker/http/url.ts"
import { connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { httpRequest } from "../protocols/http.ts"
import { init } from "../tools/launch.ts"
import { fail } from "../tools/tool.ts"

const units: Readonly<Record<string, Millis>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }

/** "1m30s" */
const millisOf = (text: string): Millis =>
  [...text.matchAll(/([\d.]+)(ms|[smh])/g)].reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (units[unit] ?? 0),
    0,
  )

/** Why it is not there yet. */
function* problemWith(process: Process, target: string, until: number): Run<string | undefined> {
  if (target.startsWith("file://"))
    return process.files.find(process.path(target.slice(7))) ? undefined : "no such file"
  const { host, port, path, authority } = parseUrl(target)
  const connection = yield* connectTo(process, host, port, Math.max(1, until - process.kernel.now))
  if (connection.error || !target.startsWith("http")) return connection.error
  const request = { method: "GET", path: path || "/", headers: { Host: authority }, body: "" }
  const { status = 0 } = (yield* httpRequest(process, connection, request, until)) ?? {}
  return status >= 200 && status < 300 ? undefined : `status ${status}`
}

/** `dockerize -wait tcp://db:3306 -timeout 20s node app.js` */
export const dockerize: Program = function* (process, args) {
  const [left, targets] = [[...args], [] as string[]]
  let [timeout_ms, pause_ms] = [10_000, 1_000]
  while (left[0]?.startsWith("-")) {
    const [name, given] = (left.shift() ?? "").replace(/^--?/, "").split(/=(.*)/s)
    if (name === "") break
    const value = given ?? left.shift() ?? ""
    if (name === "wait") targets.push(value)
    else if (name === "timeout") timeout_ms = millisOf(value)
    else if (name === "wait-retry-interval") pause_ms = Math.max(10, millisOf(value))
    else return yield* fail(process, `dockerize: not simulated: -${name}`)
  }
  const until = process.kernel.now + timeout_ms
  for (const target of targets) {
    yield* process.write(`Waiting for: ${target}\n`, 2)
    for (;;) {
      const problem = process.kernel.network && (yield* problemWith(process, target, until))
      if (!problem) break
      yield* process.write(`Problem with ${target}: ${problem}\n`, 2)
      yield* process.sleep(Math.ceil(Math.max(0, Math.min(pause_ms, until - process.kernel.now))))
      if (process.kernel.now >= until)
        return yield* fail(
          process,
          `Timeout after ${timeout_ms / 1_000}s waiting on dependencies to become available: [${targets.join(" ")}]`,
        )
    }
    yield* process.write(`Connected to ${target}\n`, 2)
  }
  return left.length > 0 ? yield* init(process, ["--", ...left]) : 0
}
