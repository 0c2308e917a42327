// Brings compose projects up on a simulated host, and shows what their published ports answer: npm run bench -- projects FOLDER...
// A folder's file `requests` names more to ask, one a line: POST :3000/items {"name":"milk"}. With LOGS=1 the end of each log is shown.
import { readFileSync, statSync } from "node:fs"
import { basename, join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { startSimulation } from "./simulation.ts"

interface Container {
  readonly Id: string
  readonly State: string
  readonly Status: string
  readonly Names: ReadonlyArray<string>
  readonly Ports: ReadonlyArray<{ readonly PublicPort?: number; readonly Type: string }>
}

const { url, docker, stop } = await startSimulation()
const oneLine = (text: string): string => text.replace(/[^!-~]+/g, " ").trim()

function answerTo(request: string): Promise<string> {
  const [, method = "GET", place, body = null] = /^(?:(\w+) )?(\S+)(?: (.+))?/.exec(request) ?? []
  const type = body?.startsWith("{") ? "application/json" : "application/x-www-form-urlencoded"
  const headers = body === null ? {} : { "Content-Type": type }
  return fetch(`http://127.0.0.1${place}`, {
    method,
    body,
    headers,
    redirect: "manual",
    signal: AbortSignal.timeout(20_000),
  })
    .then(async (response) => `${response.status} ${oneLine(await response.text()).slice(0, 160)}`)
    .catch(() => "no HTTP")
}

const logOf = async (id: string, tail = "all"): Promise<string> =>
  (await (await fetch(`${url}/containers/${id}/logs?stdout=1&stderr=1&tail=${tail}`)).text()).replace(
    /[^\n]\0{3}.{4}/gs,
    "",
  )

const folders = process.argv.slice(2)
let count = 0
for (const folder of folders) {
  const { ok, output } = await docker(["compose", "up", "--detach", "--build"], folder)
  await sleep(Number(process.env.SETTLE_MS ?? 3_000))
  const containers = (await (await fetch(`${url}/containers/json?all=1`)).json()) as ReadonlyArray<Container>
  const restarted = new Set<string>()
  for (const { Id } of containers)
    if (/"RestartCount":[1-9]/.test(await (await fetch(`${url}/containers/${Id}/json`)).text())) restarted.add(Id)
  const failed = containers.filter(({ Id, State, Status }) =>
    State === "running" ? restarted.has(Id) || /unhealthy/.test(Status) : !/^Exited \(0\)/.test(Status),
  )
  const isUp = ok && failed.length === 0
  count += Number(isUp)
  console.log(`${isUp ? "up  " : "DOWN"} ${basename(folder)} ${ok ? "" : oneLine(output).slice(-400)}`)
  for (const { Id, Names, Status } of failed) {
    const log = await logOf(Id)
    console.log(`     ${Names[0]} ${Status}: ${oneLine(/\w*Error.*\n.*/.exec(log)?.[0] ?? log.slice(-200))}`)
  }
  const ports = containers.flatMap(({ Ports }) =>
    Ports.flatMap(({ PublicPort, Type }) => (Type === "tcp" && PublicPort) || []),
  )
  const list = join(folder, "requests")
  const requests = statSync(list, { throwIfNoEntry: false })?.isFile()
    ? readFileSync(list, "utf8").match(/.+/g)
    : undefined
  for (const request of requests ?? new Set(ports.map((port) => `:${port}`)))
    console.log(`     ${request} -> ${await answerTo(request)}`)
  if (process.env.LOGS)
    for (const { Id, Names } of containers)
      console.log(`     ${Names[0]} | ${oneLine(await logOf(Id, "12")).slice(-600)}`)
  await Promise.all(containers.map(({ Id }) => fetch(`${url}/containers/${Id}?force=1&v=1`, { method: "DELETE" })))
  // A host has room for the images of a few projects.
  for (const what of ["system", "volume"]) await docker([what, "prune", "--force", "--all"])
}
console.log(`${count} of ${folders.length} came up`)
stop()
