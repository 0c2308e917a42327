import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { hours } from "../../core/instant.ts"
import { globallyOnce, ms, replicas, World } from "./world.ts"

interface Moment {
  readonly after: number
  readonly step: number
}

/** Crash loops with delays, attempts and windows, and a slow update whose monitor sees a failure. */
function history(moments: ReadonlyArray<Moment>, changesLeader: boolean): ReadonlyArray<string> {
  const world = new World({ historyLimit: 2 })
  world.nodes(2)
  world.behaviours.set("crash", { exit: { after: 500, code: 1 } })
  world.behaviours.set("late-crash", { exit: { after: 9_000, code: 1 } })
  const crashing = (name: string, Window: number) =>
    world.create(name, {
      TaskTemplate: { ContainerSpec: { Image: "crash" }, RestartPolicy: { Delay: ms(4_000), MaxAttempts: 3, Window } },
    })
  crashing("gives-up", ms(60_000))
  crashing("goes-on", ms(10_000))
  const web = world.create("web", {
    ...replicas(4),
    UpdateConfig: { Parallelism: 1, Delay: ms(6_000), Monitor: ms(10_000), FailureAction: "rollback" },
  })
  world.run(1_000)
  world.image(web, "late-crash")
  for (const { after, step } of moments) {
    world.run(after)
    if (step !== 0) world.stepClock(step)
  }
  world.run(25_000)
  if (changesLeader) world.changeLeader()
  world.run(60_000)
  const changes = world.seen.map(({ at, task }) => `${at} ${task.ID} ${task.DesiredState} ${task.Status.State}`)
  return [...changes, ...Array.from(world.store.all("tasks"), ({ ID }) => `${ID} is kept`)]
}

describe("when the leader's wall clock is set", () => {
  it("restarts, updates and the task history go on exactly as without the steps, also under the next leader", () => {
    const step = fc.constantFrom(-hours(2_400), -hours(1), -20_000, -3_000, 3_000, 20_000, hours(1), hours(2_400))
    const moment = fc.record({ after: fc.integer({ min: 1, max: 8_000 }), step })
    fc.assert(
      fc.property(fc.array(moment, { minLength: 1, maxLength: 4 }), fc.boolean(), (moments, changesLeader) => {
        const undisturbed = moments.map(({ after }) => ({ after, step: 0 }))
        expect(history(moments, changesLeader)).toEqual(history(undisturbed, changesLeader))
      }),
      { numRuns: 40 },
    )
  })

  it.each([hours(1), -hours(1)])("timestamps follow a step of %d ms", (step) => {
    const world = new World()
    world.stepClock(step)
    const [task] = world.tasks(world.create("web"))
    const times = [task?.CreatedAt, task?.UpdatedAt, task?.Status.Timestamp].map((time) => Date.parse(time ?? ""))
    expect(times).toEqual([world.now + step, world.now + step, world.now + step])
  })

  it("a global job still runs on the nodes that joined before a step back", () => {
    const world = new World()
    world.nodes(2)
    world.stepClock(-hours(1))
    expect(world.tasks(world.create("job", globallyOnce))).toHaveLength(2)
  })
})
