import { once } from "node:events"
import { readdirSync, statSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { fileURLToPath } from "node:url"
import type { Browser, Page } from "playwright-core"
import { serveFile } from "../cli/page/files.ts"
import { LiveSession } from "../sim/session/live-session.ts"
import { runToLink } from "../sim/session/run-link.ts"
import { startBrowser } from "../testbed/browser.ts"
import { loadUntilExampleRuns } from "../testbed/page-first-load.ts"

// The web page in Chromium: bytes on the wire, time to a running cluster, frames per second. Build the page first (npm run web:build).

const folder = fileURLToPath(new URL("../web", import.meta.url))
const nodes = 100
const tasks = 2_000
const runs = 3

/** In order. Workers load on their own, and the browser would not tell of them. */
const sent: string[] = []
const kB = (files: ReadonlyArray<string>): string =>
  `${Math.round(files.reduce((sum, name) => sum + (statSync(`${folder}${name}.br`, { throwIfNoEntry: false }) ?? statSync(`${folder}${name}`)).size, 0) / 1_000)} kB`

async function open(browser: Browser, address: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, serviceWorkers: "block" })
  page.setDefaultTimeout(300_000)
  await page.goto(address)
  return page
}

const server = createServer((request, response) => {
  if (serveFile(folder, request, response)) sent.push(request.url === "/" ? "/index.html" : (request.url ?? ""))
  else response.writeHead(404).end()
})
server.listen(0, "127.0.0.1")
await once(server, "listening")
const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
const browser = await startBrowser()

const story = await open(browser, `${address}#story=why`)
await story.locator(".host").waitFor()
console.log(`sent until a story is shown: ${kB(sent.splice(0))}`)
await story.close()
const example = await open(browser, "about:blank")
await loadUntilExampleRuns(example, address)
console.log(`sent until the voting app runs: ${kB(sent)}`)
await example.close()
const assets = readdirSync(`${folder}/assets`).flatMap((name) => (name.endsWith(".br") ? [] : `/assets/${name}`))
console.log(`the whole page: ${kB(assets)}`)

const times: number[] = []
for (let i = 0; i < runs; i++) {
  const page = await open(browser, address)
  const took = await page.evaluate<number>(`(async () => {
    while (!document.querySelector(".host.leader")) await new Promise(requestAnimationFrame)
    return performance.now()
  })()`)
  times.push(took)
  await page.close()
}
console.log(`opening to a running cluster: ${times.map((time) => `${Math.round(time)} ms`).join(", ")}`)

const session = new LiveSession({ seed: "bench", managers: 3, workers: nodes - 3, start: 1_767_225_600_000 })
session.cluster.form()
const spec = {
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "nginx" } },
  Mode: { Replicated: { Replicas: tasks } },
}
session.apply({ type: "request", host: "manager1", request: { op: "service.create", spec } })
const link = await runToLink({ options: session.options, entries: session.log.entries })
const page = await open(browser, `${address}#${link}`)
await page.getByText(`web ${tasks}/${tasks}`).waitFor()
// A calm cluster draws nothing.
await measure("an election in slow motion", async () => {
  await page.locator(".host.leader").click()
  await page.getByRole("button", { name: "Crash" }).click()
  await page.locator(".host.down").waitFor()
})
await measure("an update of all tasks", async () => {
  await page.getByLabel("Speed").selectOption("1")
  await page.locator(".host.leader").waitFor()
  const command = "docker service update -d --force --update-parallelism 100 web"
  await page.getByLabel("Command", { exact: true }).fill(command)
  await page.keyboard.press("Enter")
  await page.locator(".printed").getByText("web", { exact: true }).waitFor()
})
await browser.close()
server.close()

interface TraceEvent {
  readonly name: string
  readonly pid: number
  readonly tid: number
  /** When it began, and its thread's processor time, in microseconds. */
  readonly ts: number
  readonly tdur?: number
}

/** Prints the frames of the ten seconds after something has begun, and the processor time that the page's thread takes for each. */
async function measure(what: string, begin: () => Promise<void>): Promise<void> {
  await begin()
  await browser.startTracing(page, { categories: ["toplevel", "blink.user_timing"] })
  const perSecond = await page.evaluate<number>(`(async () => {
    const begun = await new Promise(requestAnimationFrame)
    for (let frames = 1; ; frames++) {
      performance.mark("frame")
      const passed = (await new Promise(requestAnimationFrame)) - begun
      if (passed >= 10_000) return (frames * 1_000) / passed
    }
  })()`)
  const events: ReadonlyArray<TraceEvent> = JSON.parse(String(await browser.stopTracing())).traceEvents
  const frames = events.filter(({ name }) => name === "frame").sort((a, b) => a.ts - b.ts)
  const work_ms = frames.map(() => 0)
  for (const { name, pid, tid, ts, tdur = 0 } of events) {
    if (!name.endsWith("::RunTask") || pid !== frames[0]?.pid || tid !== frames[0].tid) continue
    const at = frames.findIndex((frame) => frame.ts >= ts)
    // The first has what it takes to begin measuring.
    if (at > 0) work_ms[at] = (work_ms[at] ?? 0) + tdur / 1_000
  }
  work_ms.sort((a, b) => a - b)
  const within = (share: number): string => `${work_ms[Math.floor((work_ms.length - 1) * share)]?.toFixed(1)} ms`
  console.log(
    `${nodes} nodes, ${tasks} tasks, ${what}: ${perSecond.toFixed(1)} frames a second; work for a frame: median ${within(0.5)}, 99 % within ${within(0.99)}`,
  )
}
