import fc from "fast-check"
import { expect, it } from "vitest"
import type { Input } from "../../sim/cluster/input.ts"
import { statusOf } from "../../sim/cluster/status.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { digestOf } from "../../sim/session/digest.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { Replay } from "../../sim/session/replay.ts"
import { Session } from "../../sim/session/session.ts"
import { pictureOf } from "../../web/cluster/cluster-picture.ts"
import { narration } from "../../web/cluster/narration.ts"
import { Clock } from "../../web/simulation/clock.ts"
import { type Scene, sceneOf } from "../../web/simulation/scene.ts"
import { changedScene, SceneChanges } from "../../web/simulation/scene-changes.ts"
import { rowsOf } from "../../web/stage/layout.ts"
import { labelOf, type Member, sidesOf } from "../../web/stage/picture.ts"

function converged(): LiveSession {
  const session = new LiveSession({ seed: "stage", managers: 3, workers: 1, start: 1_767_225_600_000 })
  session.converge()
  session.run(1_000)
  return session
}

const sceneIn = ({ world, journal }: Session): Scene =>
  sceneOf(statusOf(world, journal, world.mostUpToDateManager(), { speed: 1, hostOf: () => undefined }))

it("time slows down for an election and a repair, one message at a time, and the run stays the same", () => {
  const session = converged()
  // At speed 0, the wall clock has no part in it.
  const paced = new PacedCluster(session, 0)
  paced.run = () => paced.pause
  const clock = new Clock(paced)
  const watch = (input: Input): string => {
    session.apply(input)
    for (clock.set({ speed: 1, slowsDown: true }); clock.isSlow; clock.tick())
      expect(clock.traffic.flying.length).toBeLessThan(2)
    return clock.traffic.said.map(labelOf).join(", ")
  }
  expect(watch({ type: "crash", host: "worker1" })).toBe("")
  expect(watch({ type: "isolate", host: session.leader() ?? "" })).toMatch(
    /^would you\?, I would, vote\?, yes, 1 entry, ok/,
  )
  session.run(5_000)
  expect(watch({ type: "heal" })).toMatch(/entr(y|ies), ok/)
  const replay = new Replay(new Session(session.options), session.log.entries)
  replay.advance(session.moment)
  expect(digestOf(replay.session)).toBe(digestOf(session))
})

it("a leader that is cut off stands beyond a gap, and is not said to lead", () => {
  const session = converged()
  const old = session.leader() ?? ""
  session.isolate(old)
  expect(
    sidesOf(pictureOf(sceneIn(session).managers).members).map((side) => side.map(({ name }) => name)),
  ).toContainEqual([old])
  expect(narration(sceneIn(session))).toContain(`${old} still believes that it leads`)
  session.run(5_000)
  expect(narration(sceneIn(session))).toContain(`${session.leader()} leads term 2. ${old} is cut off`)
  session.isolate(session.leader() ?? "")
  expect(narration(sceneIn(session))).toContain("Without a majority nothing can be changed")
})

it("the page is sent only the hosts that have changed, and ends up with the whole scene", () => {
  const session = converged()
  const changes = new SceneChanges()
  const first = changedScene(undefined, changes.next(sceneIn(session)) ?? {})
  expect(changes.next(sceneIn(session))).toBeUndefined()
  session.apply({ type: "crash", host: "worker1" })
  const change = changes.next(sceneIn(session)) ?? {}
  expect(change.hosts).toMatchObject(["manager1", "manager2", "manager3", { name: "worker1", isDown: true }])
  expect(changedScene(first, change)).toEqual(sceneIn(session))
})

it("rows account for every entry, and never fold the first that is in doubt", () => {
  const member = fc.tuple(fc.nat(40), fc.nat(8)).map(([commit, unsure]): Member => {
    const log = Array.from({ length: commit + unsure }, (_, i) => ({ index: i + 1, term: 1 }))
    return { name: "", role: "follower", cutFrom: [], log, commit, lastIndex: log.length }
  })
  fc.assert(
    fc.property(fc.array(member, { minLength: 1, maxLength: 5 }), (members) => {
      const rows = rowsOf(members, 5)
      expect(rows.length).toBeLessThanOrEqual(5)
      expect([...rows.map(({ first }) => first - 1), Math.max(...members.map(({ lastIndex }) => lastIndex))]).toEqual([
        0,
        ...rows.map(({ last }) => last),
      ])
      const doubt = Math.min(...members.flatMap(({ commit, lastIndex }) => (commit < lastIndex ? commit + 1 : [])))
      if (Number.isFinite(doubt)) expect(rows).toContainEqual({ first: doubt, last: doubt })
    }),
    { seed: 1 },
  )
})
