// What a start of a user's program costs, and what an idle server does: npm run bench -- programs. Linux only.
import { readFileSync } from "node:fs"
import { setImmediate as turn } from "node:timers/promises"
import { Cluster } from "../../sim/index.ts"

const rounds = 40
const hour_ms = 3_600_000

/** CPU time of the simulation's thread, CPU time with the threads that compile and collect garbage, and the clock. */
async function times_ms(): Promise<ReadonlyArray<number>> {
  await turn()
  // It also brings the thread's count up to date.
  const { user, system } = process.cpuUsage()
  const own = Number.parseInt(readFileSync("/proc/thread-self/schedstat", "utf8"), 10)
  return [own / 1e6, (user + system) / 1e3, performance.now()]
}

async function measure(act: () => void): Promise<ReadonlyArray<number>> {
  const before = await times_ms()
  act()
  return (await times_ms()).map((time, at) => time - (before[at] ?? 0))
}

const cluster = new Cluster({ seed: "bench", managers: 1, workers: 0 })
const idle = (image: string) => ({ image, command: ["sleep", "inf"] })
cluster.deploy({ text: JSON.stringify({ services: { node: idle("node"), python: idle("python") } }) }, "bench")
cluster.converge()

function run(service: string, command: string): void {
  const [task] = cluster.running(`bench_${service}`)
  const output = task && cluster.exec(task, command).stdout
  if (output !== "done\n") throw new Error(`${command}: ${output}`)
}

/** The server stays, and the command ends when it listens. */
const server = (port: number): string =>
  `node -e 'http.createServer((_, r) => r.end("hello")).listen(${port}, () => console.log("done"))' 2>&1 </dev/null`
const programs: Readonly<Record<string, (round: number) => void>> = {
  "a Node script": () => run("node", `node -e 'console.log("done")'`),
  "a Node server, until it listens": (round) => run("node", `(${server(3_000 + round)} &) | head -n 1`),
  "a Python script": () => run("python", `python -c 'print("done")'`),
}

const row = (...cells: ReadonlyArray<string | number | undefined>): void =>
  console.log(`| ${cells.map((cell) => (typeof cell === "number" ? cell.toFixed(1) : cell)).join(" | ")} |`)
const quantile = (values: ReadonlyArray<number>, share: number) =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length * share)]

run("node", "echo done")
await measure(() => cluster.run(hour_ms))
const [without] = await measure(() => cluster.run(hour_ms))
row("ms", "first start", "second", "later: median", "nine of ten", "median with all threads", "median by the clock")
console.log("|---|---|---|---|---|---|---|")
for (const [name, start] of Object.entries(programs)) {
  const all: Array<ReadonlyArray<number>> = []
  for (let round = 0; round <= rounds; round++) all.push(await measure(() => start(round)))
  const later = (kind: number) => all.slice(1).map((times) => times[kind] ?? 0)
  const [own, whole, wall] = [0, 1, 2].map((kind) => quantile(later(kind), 0.5))
  row(name, all[0]?.[0], all[1]?.[0], own, quantile(later(0), 0.9), whole, wall)
}
const [beside] = await measure(() => cluster.run(hour_ms))
console.log(
  `\nA simulated hour: ${without?.toFixed(0)} ms of CPU, and ${beside?.toFixed(0)} ms with ${rounds + 1} idle servers.`,
)
