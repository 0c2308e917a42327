import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { defineMachine } from "../../raft/index.ts"
import { connect, serve } from "../../raft/serve/index.ts"
import {
  invariants,
  leaderWithin,
  linearizable,
  noLostWrites,
  oneLeaderPerTerm,
  runSchedule,
  type Schedule,
} from "../../sim/chaos/index.ts"
import type { Cluster } from "../../sim/index.ts"
import { freeMembers } from "../raft/storage/sqlite/machine/worlds.ts"
import { hang_ms } from "../support/eventually.ts"
import { keptFile } from "./kept-file.ts"
import { unpack } from "./stored-cluster.ts"

interface KeptRun {
  readonly schedule: Schedule
  readonly outcome: { readonly steps: ReadonlyArray<string> }
}

const releases = [
  "0.4.0",
  "0.5.0",
  "0.6.0",
  "0.7.0",
  "0.8.0",
  "0.9.0",
  "0.10.0",
  "0.11.0",
  "0.12.0",
  "0.13.0",
  "0.14.0",
  "0.15.0",
]
const schedules = releases.flatMap((release) =>
  ["chaos-raft.json", "chaos-cluster.json"].map((name) => [release, name] as const),
)

it.each([...schedules, ["0.14.0", "chaos-wipe.json"] as const])(
  "a kept schedule runs all its steps and passes: %s/%s",
  (release, name) => {
    const { schedule, outcome }: KeptRun = JSON.parse(readFileSync(keptFile(release, name), "utf8"))
    const checks = [oneLeaderPerTerm(), noLostWrites(), linearizable(), leaderWithin("10s"), invariants()]
    const { failure, steps } = runSchedule(schedule, checks)
    expect(failure).toBeUndefined()
    expect(steps).toHaveLength(outcome.steps.length)
  },
)

it.each([
  ["0.7.0", "releases"],
  ["0.8.0", "releases"],
  ["0.8.0", "routines"],
  ["0.9.0", "releases"],
  ["0.10.0", "releases"],
  ["0.9.0", "routines"],
  ["0.10.0", "routines"],
  ["0.11.0", "releases"],
  ["0.11.0", "routines"],
  ["0.11.0", "links"],
  ["0.12.0", "releases"],
  ["0.12.0", "kill-daemon"],
  ["0.12.0", "swarm"],
])("a kept schedule of %s with %s runs all its steps and passes", (release, name) => {
  const { schedule, outcome }: KeptRun = JSON.parse(readFileSync(keptFile(release, `chaos-${name}.json`), "utf8"))
  const setup = (cluster: Cluster): void => {
    expect(cluster.world.policy.orchestrator).toBe(name === "swarm" ? "swarm" : "drydock")
    cluster.deploy({ path: keptFile(release, "chaos-releases.yml") }, "shop")
    cluster.converge()
  }
  const { failure, steps } = runSchedule(schedule, [invariants()], { setup, strict: true })
  expect(failure).toBeUndefined()
  expect(steps).toHaveLength(outcome.steps.length)
})

it("a kept schedule of 0.13.0 with clean stops leaves down a Swarm service that restarts only on failure", () => {
  const { schedule, stack } = JSON.parse(readFileSync(keptFile("0.13.0", "chaos-clean-stops.json"), "utf8"))
  const clusters: Array<Cluster> = []
  const setup = (cluster: Cluster): void => {
    clusters.push(cluster)
    cluster.deploy({ text: stack }, "site")
    cluster.converge()
  }
  expect(runSchedule(schedule, [oneLeaderPerTerm()], { setup, strict: true }).failure).toBeUndefined()
  expect(clusters.map((cluster) => cluster.running("site_web"))).toEqual([[]])
})

it("a kept schedule of 0.15.0 that names services, replicas and global tasks runs all its steps", () => {
  const { schedule, stack, outcome } = JSON.parse(readFileSync(keptFile("0.15.0", "chaos-names.json"), "utf8"))
  const clusters: Array<Cluster> = []
  const setup = (cluster: Cluster): void => {
    clusters.push(cluster)
    cluster.deploy({ text: stack }, "site")
    cluster.converge()
  }
  const { failure, steps } = runSchedule(schedule, [invariants()], { setup, strict: true })
  expect(failure).toBeUndefined()
  expect(steps).toHaveLength(outcome.steps.length)
  expect(clusters.map((cluster) => cluster.running("site_web").length)).toEqual([3])
})

interface Lock {
  readonly holder: string | null
  readonly token: number
}

const unlocked: Lock = { holder: null, token: 0 }

/** The state machine whose commands are in the kept log. */
const lock = defineMachine({
  initial: unlocked,
  commands: {
    acquire(state, holder: string): [Lock, number | null] {
      if (state.holder !== null) return [state, null]
      const token = state.token + 1
      return [{ holder, token }, token]
    },
    release(state, holder: string): [Lock, boolean] {
      if (state.holder !== holder) return [state, false]
      return [{ holder: null, token: state.token }, true]
    },
  },
  queries: { state: (state) => state },
})

it.each(releases)(
  "members that %s served start from their folder with the same state, and accept commands",
  async (release) => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-release-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await unpack(release, folder, "serve")
    const members = await freeMembers(3)
    for (const id of [1, 2, 3]) {
      const server = await serve(lock, { id, members, folder: join(folder, "data") })
      onTestFinished(() => server.close())
    }
    const locks = connect(lock, { members, timeout_ms: hang_ms })
    onTestFinished(() => locks.close())
    expect(await locks.call.state()).toEqual({ holder: "bob", token: 7 })
    expect(await locks.call.release("bob")).toBe(true)
    expect(await locks.call.acquire("ann")).toBe(8)
  },
)

it.each(["0.9.0", "0.10.0", "0.11.0"])(
  "a Raft schedule that %s printed without its defaults means the same as the whole one",
  (release) => {
    const { schedule, whole } = JSON.parse(readFileSync(`test/releases/${release}/chaos-raft-short.json`, "utf8"))
    // An outcome repeats its schedule, and this setting is gone.
    delete whole.behaviour.forwardProposals
    const outcome = runSchedule(schedule, [invariants()])
    expect(outcome.failure).toBeUndefined()
    const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value))
    expect(plain(outcome)).toEqual(plain(runSchedule(whole, [invariants()])))
  },
)
