import { describe, expect, it } from "vitest"
import { toRfc3339 } from "../../../../../core/instant.ts"
import type { Service, UpdateState } from "../../../../../core/model/service.ts"
import { UpdateStatusOnce } from "../../../../../sim/chaos/cluster/checkers/updates.ts"
import { StackWorld } from "../../../../nodes/manager/stacks/stack-world.ts"

/** What the checker says of the entries that are committed from now on. */
function judged(world: StackWorld): ReadonlyArray<string> {
  const checker = new UpdateStatusOnce()
  const said: Array<string> = []
  world.onCommit = (entry) => {
    const wrong = checker.committed({ ...entry, after: world.store })
    if (wrong !== undefined) said.push(wrong)
  }
  return said
}

/** What it says of an entry in which a faulty leader writes only this change of web. */
function plant(world: StackWorld, change: (web: Service) => Service): string | undefined {
  const before = world.named("web")
  const changes = [{ table: "services", id: before.ID, before, after: change(before) }] as const
  return new UpdateStatusOnce().committed({ at: world.now, index: 0, changes, after: world.store })
}

const inState = (web: Service, State: UpdateState, more: object = {}): Service => ({
  ...web,
  UpdateStatus: { ...web.UpdateStatus, State, ...more },
})

describe("the status of a service that waits for its database", () => {
  const stack = (db: string, web: string) => ({
    db: { image: db },
    web: { image: web, depends_on: ["db"], deploy: { update_config: { failure_action: "continue" } } },
  })
  const opened = () => new StackWorld().deployStack(stack("db:1", "app:1")).after(20)
  const waiting = (db: string) => opened().deployStack(stack(db, "app:2")).after(3)

  it("may pause while the database is broken, and go on once it works", () => {
    const world = opened()
    const said = judged(world)
    world.deployStack(stack("app:is-missing", "app:2")).after(20)
    expect(world.named("web").UpdateStatus?.State).toBe("paused")
    world.setImage("db", "db:2").after(20)
    expect([world.named("web").UpdateStatus?.State, said]).toEqual(["completed", []])
  })

  it.each(["paused", "completed", "rollback_started"] as const)("must not be %s while the database starts", (state) => {
    expect(plant(waiting("db:2"), (web) => inState(web, state))).toContain("none of its dependencies has failed")
  })

  it("must not hide that the database has failed", () => {
    expect(plant(waiting("app:is-missing"), (web) => inState(web, "updating"))).toContain("shop_db, which has failed")
  })

  it("must not stay paused when the wait is over", () => {
    const wrong = plant(waiting("app:is-missing"), ({ Hold: _, ...web }) => web)
    expect(wrong).toContain("paused, although its failure action is continue")
  })
})

describe("a paused update, while a release of its stack is deploying,", () => {
  const stack = (web: string) => ({
    web: { image: web, deploy: { replicas: 2, update_config: { failure_action: "pause", delay: "10s" } } },
    migrate: { image: "app:finishes-after-12m", deploy: { mode: "replicated-job" } },
  })

  /** The job keeps the release open. */
  function paused(): StackWorld {
    const world = new StackWorld().deploy({ web: stack("app:1").web }).after(20)
    world.deploy(stack("app:crashes")).after(3)
    expect([world.named("web").UpdateStatus?.State, world.releases.at(-1)?.Release.Outcome?.State]).toEqual([
      "paused",
      "deploying",
    ])
    return world
  }

  it.each(["updating", "completed", "rollback_started"] as const)("must not go to %s by itself", (state) => {
    expect(plant(paused(), (web) => inState(web, state))).toBe(`the update of shop_web went from paused to ${state}`)
  })

  it("must not begin again while its new replica is down", () => {
    const world = paused()
    const wrong = plant(world, (web) => inState(web, "updating", { StartedAt: toRfc3339(world.now) }))
    expect(wrong).toContain("went from paused to updating")
  })

  it("may be resumed by a repeated deploy once that replica runs", () => {
    const world = paused()
    world.behaviours.delete("app:crashes")
    const said = judged(world)
    world.after(20).deploy(stack("app:crashes")).after(30)
    expect([world.named("web").UpdateStatus?.State, said]).toEqual(["completed", []])
  })
})

it("a deploy that tries a failed release again may resume its paused update", () => {
  const web = (image: string) => ({ web: { image, deploy: { replicas: 2, update_config: { delay: "10s" } } } })
  const world = new StackWorld().deployStack(web("app:1")).after(20).deployStack(web("app:crashes")).after(3)
  world.behaviours.delete("app:crashes")
  const said = judged(world)
  world.after(20).deployStack(web("app:crashes")).after(30)
  expect([world.named("web").UpdateStatus?.State, said]).toEqual(["completed", []])
})
