// What large and small simulations cost:
// npm run bench -- scale [--rounds 3 --only 100,1000,readme,chaos,screen --phases update,drain,crash --timeout 600]
//   [--before OTHER/dist/cli/main.js]    that build takes turns too, on clusters of up to 100 nodes
// A number in --only is a cluster of so many nodes, with ten tasks on each. Every sample has a process of its own.

import { spawnSync } from "node:child_process"
import { dirname, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { readOptions } from "./live/options.ts"
import { ratio, summary } from "./samples.ts"
import type { Figure } from "./scale/scenarios.ts"

const { rounds, only, phases, timeout, before } = readOptions(process.argv.slice(2), {
  rounds: 3,
  only: "100,1000,readme,chaos,screen",
  phases: "update,drain,crash",
  timeout: 600,
  before: "",
})

/** Before 0.11.0, a thousand nodes take more memory than Node has. */
const beforeNodes_max = 100

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))

function measure(dist: string, scenario: string): ReadonlyArray<Figure> {
  const { stdout, status } = spawnSync(process.execPath, [pathOf("scale/scenarios.js"), dist, scenario, phases], {
    env: { ...process.env, DRYDOCK_RECORDINGS: "off" },
    stdio: ["ignore", "pipe", "inherit"],
    encoding: "utf8",
    timeout: timeout * 1_000,
  })
  if (status !== 0) {
    console.log(`${scenario}: NOT FINISHED with ${dist}`)
    process.exitCode = 1
  }
  return stdout.split("\n").flatMap((line) => (line.startsWith("{") ? (JSON.parse(line) as Figure) : []))
}

for (const scenario of only.split(",")) {
  const own: Array<Figure> = []
  const other: Array<Figure> = []
  for (let round = 0; round < rounds; round++) {
    own.push(...measure(pathOf(".."), scenario))
    if (before && scenario !== "screen" && !(Number(scenario) > beforeNodes_max))
      other.push(...measure(resolve(dirname(before), ".."), scenario))
  }

  for (const name of new Set(own.map((figure) => figure.name))) {
    console.log(name)
    for (const [key, unit] of [
      ["cpu_s", "s of CPU"],
      ["peak_mb", "MB at the peak"],
    ] as const) {
      const [now = [], then = []] = [own, other].map((all) =>
        all.filter((one) => one.name === name).map((one) => one[key]),
      )
      console.log(
        `  ${summary(now)} ${unit}${then.length > 0 ? `; before: ${summary(then)}; ratio ${ratio(now, then)}` : ""}`,
      )
    }
  }
}
