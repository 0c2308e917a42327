import { once } from "node:events"
import { readdirSync, statSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { fileURLToPath } from "node:url"
import { type Browser, chromium, type Page } from "playwright-core"
import { serveFile } from "../cli/page/files.ts"
import { LiveSession } from "../sim/session/live-session.ts"
import { runToLink } from "../sim/session/run-link.ts"
import { loadUntilExampleRuns } from "./page-first-load.ts"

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
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  args: ["--no-sandbox"],
})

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
session.cluster.converge()
const spec = {
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "nginx" } },
  Mode: { Replicated: { Replicas: tasks } },
}
session.apply({ type: "request", host: "manager1", request: { op: "service.create", spec } })
const link = await runToLink({ options: session.options, entries: session.log.entries })
const page = await open(browser, `${address}#${link}`)
await page.getByText(`web ${tasks}/${tasks}`).waitFor()
// A calm cluster draws nothing. These ten seconds have an election in slow motion.
await page.locator(".host.leader").click()
await page.getByRole("button", { name: "Crash" }).click()
await page.locator(".host.down").waitFor()
const gaps = await page.evaluate<ReadonlyArray<number>>(`(async () => {
  const gaps = []
  const begun = performance.now()
  for (let last = begun; last < begun + 10_000; ) {
    const now = await new Promise(requestAnimationFrame)
    gaps.push(now - last)
    last = now
  }
  return gaps.sort((a, b) => a - b)
})()`)
const perSecond = (gaps.length * 1_000) / gaps.reduce((sum, gap) => sum + gap, 0)
const most_ms = gaps[Math.floor(gaps.length * 0.99)] ?? 0
console.log(
  `${nodes} nodes, ${tasks} tasks: ${perSecond.toFixed(1)} frames a second, 99 % within ${most_ms.toFixed(1)} ms`,
)
await browser.close()
server.close()
