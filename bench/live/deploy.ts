// Submitting a stack, beside `docker stack deploy` on Docker's swarm: npm run bench -- deploy [--services 50 --rounds 7]
// Needs root and dockerd. See docs/internals/performance.md.

import { execFile } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { main } from "../../testbed/node-process.ts"
import { onFourEngines } from "../daemons/beside-docker.ts"
import { row } from "../daemons/measure.ts"
import { ratio, type Samples, summary } from "../samples.ts"
import { drydock, type Subject, swarm } from "./compare/subject.ts"
import { usualEnv } from "./environment.ts"
import { readOptions } from "./options.ts"

const { services, rounds } = readOptions(process.argv.slice(2), { services: 50, rounds: 7 })

/** The tasks fit on no node, so that starting containers does not compete with what is measured. */
function stackFile(version: number): string {
  const service = {
    image: "busybox:latest",
    command: "sleep 1d",
    environment: { VERSION: version },
    deploy: { placement: { constraints: ["node.labels.nowhere==true"] } },
  }
  const all = Array.from({ length: services }, (_, index) => [`s${index}`, service])
  return JSON.stringify({ version: "3.9", services: Object.fromEntries(all) })
}

const versions = { "a new stack": 1, "the same again": 1, "all services changed": 2 }

/** The times of the whole command, in milliseconds, for each of `versions`. */
async function measure(subject: Subject, program: string, ...first: Array<string>): Promise<ReadonlyArray<Samples>> {
  const env = { ...usualEnv, DOCKER_HOST: `unix://${subject.members[0]?.socketPath}` }
  const args = [...first, "stack", "deploy", "--detach=true", "--resolve-image", "never", "-c", "-"]
  const series = Object.values(versions).map((version) => ({ version, times: [] as number[] }))
  try {
    for (let round = 0; round < rounds; round++) {
      for (const { version, times } of series) {
        // Docker fails with "update out of sequence" while its managers still work on the last deploy.
        await pause(1_000)
        const start = performance.now()
        const deploy = promisify(execFile)(program, [...args, `round${round}`], { env })
        deploy.child.stdin?.end(stackFile(version))
        await deploy
        times.push(performance.now() - start)
      }
    }
    return series.map(({ times }) => times)
  } finally {
    await subject.end()
  }
}

await onFourEngines(async (hosts) => {
  const theirs = await measure(await swarm(hosts), "docker")
  const ours = await measure(await drydock(hosts), process.execPath, main)
  row(`ms for ${services} services`, "Docker", "Drydock", "ratio")
  for (const [index, what] of Object.keys(versions).entries()) {
    const [docker = [], own = []] = [theirs[index], ours[index]]
    row(what, summary(docker), summary(own), ratio(own, docker))
  }
})
