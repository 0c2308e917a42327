// @ts-check
// Draws docs/images/failover.svg: the screen of the demo while its leader crashes. Runs on the built product.
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"

const main = "dist/cli/main.js"
const frame_s = 2
/** When each frame but the first is taken, in ms after the crash. */
const moments = [100, 2_000, 18_000, 30_000]

/**
 * @param {string} host
 * @param {string[]} args
 */
const drydock = async (host, ...args) =>
  (await promisify(execFile)(process.execPath, [main, "-H", host, ...args])).stdout

/**
 * The statuses that a live screen gets. The simulation's past would lack the use of CPU and memory.
 * @param {string} host
 */
async function recordFailover(host) {
  const api = `${host.replace("tcp", "http")}/drydock`
  const status = async () => (await fetch(`${api}/status?usage=1`)).text()

  await drydock(host, "service", "scale", "shop_vote=6")
  const leader = /^(\S+) \*$/m.exec(await drydock(host, "machine", "ls", "--format", "{{.Name}} {{.Leader}}"))?.[1]
  if (leader === undefined) throw new Error("the demo has no leader")

  const statuses = [await status()]
  await fetch(`${api}/machines/${leader}/crash`, { method: "POST" })
  const crashedAt = performance.now()
  for (const after_ms of moments) {
    await sleep(Math.max(0, crashedAt + after_ms - performance.now()))
    statuses.push(await status())
  }
  return statuses
}

/**
 * The command takes longer to start than an election does, so it draws a status that was saved.
 * @param {string} status
 */
async function draw(status) {
  const server = createServer((_, response) => response.setHeader("Content-Type", "application/json").end(status))
  await once(server.listen(0, "127.0.0.1"), "listening")
  try {
    return await drydock(
      `tcp://127.0.0.1:${Object(server.address()).port}`,
      "watch",
      "--view",
      "cluster",
      "--format",
      "svg",
    )
  } finally {
    server.close()
  }
}

/**
 * Shows the pictures in turn. Without animations, the last one covers the others.
 * @param {string[]} frames
 */
function animate(frames) {
  /** @param {string} name */
  const largest = (name) => Math.max(...frames.map((frame) => Number(new RegExp(` ${name}="(\\d+)"`).exec(frame)?.[1])))
  const [width, height] = [largest("width"), largest("height")]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<style>@keyframes turn { 0% { opacity: 1 } ${100 / frames.length}%, 100% { opacity: 0 } }`,
    `@media (prefers-reduced-motion: no-preference) { .frame { opacity: 0; animation: turn ${frames.length * frame_s}s step-end infinite } }</style>`,
    ...frames.map((frame, at) => `<g class="frame" style="animation-delay: ${at * frame_s}s">${frame}</g>`),
    "</svg>\n",
  ].join("\n")
}

const demo = spawn(process.execPath, [main, "sim", "--demo", "--seed", "monday", "--port", "0", "--no-screen"])
try {
  for await (const line of createInterface(demo.stdout)) {
    const host = /DOCKER_HOST=(\S+)/.exec(line)?.[1]
    if (host === undefined) continue
    const frames = await Promise.all((await recordFailover(host)).map(draw))
    writeFileSync("docs/images/failover.svg", animate(frames))
    break
  }
} finally {
  demo.kill()
}
