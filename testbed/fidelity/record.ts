import { spawnSync } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import type { Dockerd } from "../dockerd.ts"
import { startFleet } from "../fleet.ts"
import { describeAnswer, type Sample, type StackOutcome, taskCount, writeStack } from "./stacks.ts"

/** Long enough for a database's first start and a few health checks. */
const settle_ms = 120_000

const underway = /^(Preparing|Ready|Starting)/m

/** Deploys the stacks together on a real node. `loadImages` gives its engine the images that they name. */
export async function recordStacks(
  stacks: ReadonlyArray<Sample>,
  loadImages: (engine: Dockerd) => Promise<unknown>,
): Promise<Readonly<Record<string, StackOutcome>>> {
  const fleet = await startFleet({
    managers: 1,
    workers: 0,
    prepare: (engines) => Promise.all(engines.map(loadImages)),
    settings: () => ({ env: { DOCKER_SERVICE_PREFER_OFFLINE_IMAGE: "1" } }),
  })
  const [node] = fleet.cluster.nodes
  const host = ["-H", `unix://${node?.socketPath}`]
  const docker = (...args: ReadonlyArray<string>): string => {
    const { status, stdout, stderr } = spawnSync("docker", [...host, ...args])
    if (status !== 0) throw new Error(`docker ${args.join(" ")}: ${stderr}`)
    return String(stdout)
  }
  const statesOf = (name: string): string =>
    docker("stack", "ps", "--no-trunc", "--format", "{{.CurrentState}} {{.Error}}", name)
  const answerAt = (port: number): string => {
    const curl = ["curl", "-s", "--noproxy", "*", "-m", "10", "-w", "%{http_code}", `http://${node?.address}:${port}/`]
    const output = String(spawnSync("ip", ["netns", "exec", fleet.outside.namespace, ...curl]).stdout)
    return describeAnswer(Number(output.slice(-3)), output.slice(0, -3))
  }

  try {
    for (const stack of stacks) {
      docker("stack", "deploy", "--resolve-image", "never", "-c", writeStack(fleet.cluster.folder, stack), stack.name)

      // Databases that all initialise at once are so slow that they fail their health checks.
      for (let poll = 0; poll < 10; poll++) {
        await pause(2_000)
        if (!underway.test(statesOf(stack.name))) break
      }
    }
    await pause(settle_ms)

    const outcomes: Record<string, StackOutcome> = {}
    for (const { name, services, port } of stacks) {
      const states = statesOf(name)
      if (underway.test(states)) throw new Error(`${name} has not settled: ${states}`)
      process.stderr.write(`${name}: ${states}`)
      const runs = states.match(/^Running/gm)?.length === taskCount(services)
      // The logs show whether a stack has failed for its own mistake, or for a fault of the image.
      for (const service of runs ? [] : Object.keys(services)) {
        const logs = ["service", "logs", "--raw", "--tail", "12", `${name}_${service}`]
        process.stderr.write(spawnSync("docker", [...host, ...logs]).output.join(""))
      }
      outcomes[name] = { verdict: runs ? "runs" : "fails", ...(runs && port && { answer: answerAt(port) }) }
    }
    return outcomes
  } finally {
    await fleet.end()
  }
}
