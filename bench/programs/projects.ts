// Brings compose projects up on a simulated host, and shows what their published ports answer: npm run bench:projects -- FOLDER...
import { basename } from "node:path"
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

const answerAt = (port: number): Promise<string> =>
  fetch(`http://127.0.0.1:${port}`, { redirect: "manual", signal: AbortSignal.timeout(20_000) })
    .then(async (response) => `${response.status} ${oneLine(await response.text()).slice(0, 120)}`)
    .catch(() => "no HTTP")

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
    const log = await (await fetch(`${url}/containers/${Id}/logs?stdout=1&stderr=1`)).text()
    console.log(`     ${Names[0]} ${Status}: ${oneLine(/\w*Error.*\n.*/.exec(log)?.[0] ?? log.slice(-200))}`)
  }
  const ports = containers.flatMap(({ Ports }) =>
    Ports.flatMap(({ PublicPort, Type }) => (Type === "tcp" && PublicPort) || []),
  )
  for (const port of new Set(ports)) console.log(`     :${port} ${await answerAt(port)}`)
  await Promise.all(containers.map(({ Id }) => fetch(`${url}/containers/${Id}?force=1&v=1`, { method: "DELETE" })))
  await fetch(`${url}/networks/prune`, { method: "POST" })
}
console.log(`${count} of ${folders.length} came up`)
stop()
