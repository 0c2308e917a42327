import * as Effect from "effect/Effect"
import fc from "fast-check"
import { expect, it, vi } from "vitest"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import { statusOf } from "../../sim/cluster/status.ts"
import { ClusterApis } from "../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../sim/interactive/paced-cluster.ts"
import { digestOf } from "../../sim/session/digest.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { Replay } from "../../sim/session/replay.ts"
import { Session } from "../../sim/session/session.ts"
import type { Input } from "../../sim/world/input.ts"
import { pictureOf } from "../../web/cluster/cluster-picture.ts"
import { narration } from "../../web/cluster/narration.ts"
import { Clock } from "../../web/simulation/clock.ts"
import { PageCluster } from "../../web/simulation/page-cluster.ts"
import { RemoteStage } from "../../web/simulation/remote-stage.ts"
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

it("a leader that is cut off is drawn apart from the others, and is not described as the leader", () => {
  const session = converged()
  const old = session.leader() ?? ""
  session.act({ do: "isolate", host: old })
  expect(
    sidesOf(pictureOf(sceneIn(session).managers).members).map((side) => side.map(({ name }) => name)),
  ).toContainEqual([old])
  expect(narration(sceneIn(session))).toContain(`${old} still believes that it leads`)
  session.run(5_000)
  expect(narration(sceneIn(session))).toContain(`${session.leader()} is the leader of term 2. ${old} is cut off`)
  session.act({ do: "isolate", host: "leader" })
  expect(narration(sceneIn(session))).toContain("Quorum lost: 1 of 3 managers reachable.")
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

it("many changed hosts reach the page in parts, and none is left out", () => {
  const scene = sceneIn(converged())
  const crowd = (isDown: boolean): Scene => ({
    ...scene,
    hosts: scene.hosts
      .slice(-1)
      .flatMap((host) => Array.from({ length: 50 }, (_, i) => ({ ...host, name: `w${i}`, isDown }))),
  })
  const changes = new SceneChanges()
  let shown = changedScene(undefined, changes.next(crowd(false)) ?? {})
  const down = Array.from({ length: 3 }, () => {
    shown = changedScene(shown, changes.next(crowd(true)) ?? {})
    return shown.hosts.filter(({ isDown }) => isDown).length
  })
  expect(down).toEqual([20, 40, 50])
})

it("a cluster elsewhere shows an election's messages kind by kind, and what its entries are about", () => {
  const session = converged()
  const nowhere = { hostOf: () => undefined, open: () => Effect.void, close: () => Effect.void }
  const { status } = new ClusterApis(new PacedCluster(session, 0), nowhere).simulation()
  const stage = new RemoteStage()
  const flying = () => [...new Set(stage.next(status()).traffic?.flying.map(labelOf))].join()
  expect(flying()).toBe("")
  const old = session.leader() ?? ""
  session.apply({ type: "crash", host: old })
  session.run(5_000)
  expect(Array.from({ length: 6 }, flying)).toEqual(["would you?", "I would", "vote?", "yes", "1 entry", ""])
  const { members } = pictureOf(stage.next(status()).managers)
  expect(members.find(({ role }) => role === "leader")?.log.map(({ text }) => text)).toContain("new term")
  expect(members.find(({ name }) => name === old)?.log.length).toBeGreaterThan(0)
})

it("a real leader's followers are shown only with the entries that they have acknowledged", () => {
  const { world, journal } = converged()
  const status = statusOf(world, journal, world.leader(), { speed: 1, hostOf: () => undefined })
  const managers = status.managers.map((one, i): ManagerView => {
    const { name, nodeId, role, lastIndex } = one
    const unknown = { term: 0, vote: 0, commit: 0, applied: 0, partial: true } as const
    return role === "leader" ? one : { name, nodeId, role, running: true, lastIndex: lastIndex - i, ...unknown }
  })
  const { members } = pictureOf(new RemoteStage().next({ ...status, managers }).managers)
  expect(members.map(({ term, log }) => [term, log.at(-1)?.index])).toEqual(
    managers.map(({ lastIndex }) => [1, lastIndex]),
  )
})

it("rows account for every entry, and never fold the first that is in doubt", () => {
  const member = fc.tuple(fc.nat(40), fc.nat(8)).map(([commit, unsure]): Member => {
    const log = Array.from({ length: commit + unsure }, (_, i) => ({ index: i + 1, term: 1 }))
    return { name: "", role: "follower", cutFrom: [], log, commit, lastIndex: log.length }
  })
  fc.assert(
    fc.property(fc.array(member, { minLength: 1, maxLength: 5 }), fc.integer({ min: 4, max: 6 }), (members, count) => {
      const rows = rowsOf(members, count)
      expect(rows.length).toBeLessThanOrEqual(count)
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

it("a clock that stood still before a reload has not moved, however long the page takes to open", async () => {
  const options = { seed: "held", managers: 3, workers: 0, start: 1_767_225_600_000 }
  const from = options.start + 5_000
  let wall = Date.now()
  const slow = vi.spyOn(Date, "now").mockImplementation(() => (wall += 50))
  const cluster = await PageCluster.open({ options, entries: [], from }, { isHeld: true }).finally(() =>
    slow.mockRestore(),
  )
  cluster.suspend()
  expect([cluster.now, cluster.clock.speed]).toEqual([from, 0])
})

it("a hold that begins at any moment of a write lets its entry arrive, so that a cut leaves none in doubt", () => {
  const inDoubt = (session: Session) => sceneIn(session).managers.some(({ commit, lastIndex }) => commit < lastIndex)
  const moments = Array.from({ length: 16 }, (_, at) => {
    const session = converged()
    session.apply({ type: "transfer-leadership", host: session.leader() ?? "" })
    session.run(2 * at)
    const before = inDoubt(session)
    new Clock(new PacedCluster(session, 0)).set({ isHeld: true })
    return { before, after: inDoubt(session) }
  })
  expect(moments).toContainEqual({ before: true, after: false })
  expect(moments.filter(({ after }) => after)).toEqual([])
})
