import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import { afterAll, beforeAll, expect, test, vi } from "vitest"
import { httpEngine } from "../../../client/connection/http.ts"
import { PacedCluster } from "../../../sim/interactive/paced-cluster.ts"
import { Servers } from "../../../sim/interactive/servers.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { http } from "../../nodes/api/http.ts"

/** Nobody pumps: time moves when it is asked to, or with the wall clock at a request. */
const scope = Effect.runSync(Scope.make())
const session = new LiveSession({ seed: "pace", managers: 3, workers: 1, start: defaultStart })
const { cluster } = session
cluster.converge()
const paced = new PacedCluster(session, 1)
let url = ""

beforeAll(async () => {
  const servers = await Effect.runPromise(Servers.start(paced, { port: 0 }).pipe(Scope.provide(scope)))
  const first = cluster.world.host("manager1")
  url = (first && servers.hostOf(first))?.replace("tcp:", "http:") ?? ""
})
afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

const time = (body?: unknown) => http(url, body === undefined ? "GET" : "POST", "/drydock/time", { body })

test("time that was paused stands still until it is stepped", async () => {
  expect((await time({ Paused: true })).body).toMatchObject({ Paused: true, Speed: 0, Seed: "pace" })
  const stood = cluster.now
  await Effect.runPromise(paced.catchUp)
  expect(cluster.now).toBe(stood)
  expect((await time({ Step: 250 })).body).toMatchObject({ Now: stood + 250, Paused: true })
  const next = cluster.world.queue.nextAt
  expect((await time({ Step: "event" })).body).toMatchObject({ Now: next })
  const status = await http(url, "GET", "/drydock/status")
  expect(status.body).toMatchObject({ now: next, simulation: { speed: 0 } })
})

test("Drydock's client, and no other, is told that time is paused", async () => {
  const isTold = async (userAgent: string): Promise<boolean> => {
    const onPaused = vi.fn()
    await httpEngine(url.replace("http:", "tcp:"), userAgent, undefined, undefined, onPaused).get("/_ping")
    return onPaused.mock.calls.length > 0
  }
  await time({ Paused: false })
  expect(await isTold("Drydock-Client/1")).toBe(false)
  await time({ Paused: true })
  expect([await isTold("Drydock-Client/1"), await isTold("Docker-Client/1")]).toEqual([true, false])
})

test("time resumes at its earlier speed, or at a new one", async () => {
  expect((await time({ Paused: true })).body).toMatchObject({ Speed: 0 })
  expect((await time({ Paused: false })).body).toMatchObject({ Paused: false, Speed: 1 })
  expect((await time({ Paused: true })).body).toMatchObject({ Speed: 0 })
  expect((await time({ Speed: 100 })).body).toMatchObject({ Paused: false, Speed: 100 })
  expect((await time({ Paused: true, Speed: 10 })).body).toMatchObject({ Paused: true })
  expect((await time({ Paused: false })).body).toMatchObject({ Speed: 10 })
})

test("a step while time runs is refused, and so is a speed or step out of range", async () => {
  await time({ Paused: false })
  expect(await time({ Step: 100 })).toMatchObject({
    status: 409,
    body: { message: "time is running: pause it first, then step" },
  })
  for (const Speed of [0, -1, 1001]) expect((await time({ Speed })).status).toBe(400)
  for (const Step of [0, 60_001]) expect((await time({ Paused: true, Step })).status).toBe(400)
})

test("the status tells each member's last entries, and what the leader knows of the others", async () => {
  await time({ Paused: true })
  const { managers } = JSON.parse((await http(url, "GET", "/drydock/status")).text)
  expect(managers).toHaveLength(3)
  for (const { log, lastIndex } of managers) expect(log.at(-1)).toMatchObject({ index: lastIndex, term: 1 })
  const leading = managers.filter(({ followers }: { followers?: unknown }) => followers !== undefined)
  expect(leading).toHaveLength(1)
  expect(leading[0].followers).toHaveLength(2)
})

test("a machine is cut off from all others when none is named", async () => {
  await time({ Paused: true })
  const leader = cluster.leader() ?? ""
  expect((await http(url, "POST", "/drydock/network/cut", { body: { A: leader } })).status).toBe(204)
  await time({ Step: 5_000 })
  expect(cluster.leader()).not.toBe(leader)
  await http(url, "POST", "/drydock/network/heal")
})

test("the status shows nobody the registry passwords that services are pulled with", async () => {
  const ContainerSpec = { Image: "nginx", PullOptions: { RegistryAuth: "hunter2" } }
  cluster.request({ op: "service.create", spec: { Name: "web", TaskTemplate: { ContainerSpec } } })
  const { text } = await http(url, "GET", "/drydock/status")
  expect(JSON.parse(text).services).toMatchObject([{ Spec: { Name: "web" } }])
  expect(text).not.toMatch(/PullOptions|hunter2/)
})

/** A wall clock that moves by `tick_ms` at each look. */
const ticking = (tick_ms: number): Clock.Clock => {
  let now = 0
  const real = Effect.runSync(Clock.clockWith(Effect.succeed))
  return Object.assign(Object.create(real), {
    currentTimeMillisUnsafe: () => {
      now += tick_ms
      return now
    },
    sleep: () => Effect.never,
  })
}

const alone = (): LiveSession => new LiveSession({ seed: "pace", managers: 3, workers: 0, start: defaultStart })

test("no event runs while an interpreter is loaded, and the time is made up for", () => {
  let isLoading = true
  const one = new PacedCluster(alone(), 100, [], () => isLoading)
  const catchUp = Effect.provideService(one.catchUp, Clock.Clock, ticking(1))
  const begun = one.cluster.now
  for (let round = 0; round < 5; round++) Effect.runSync(catchUp)
  expect(one.cluster.now).toBe(begun)
  isLoading = false
  Effect.runSync(catchUp)
  expect(one.cluster.now).toBeGreaterThan(begun)
})

test("requests run no events of their own while the simulation is behind", () => {
  const one = new PacedCluster(alone(), 1_000)
  const clock = ticking(10)
  const catchUp = Effect.provideService(one.catchUp, Clock.Clock, clock)
  Effect.runSync(catchUp)
  const pump = Effect.runFork(Effect.provideService(one.pump, Clock.Clock, clock))
  const { now } = one.cluster
  for (let round = 0; round < 100; round++) Effect.runSync(catchUp)
  expect(one.cluster.now).toBe(now)
  pump.interruptUnsafe()
})

const runners: Record<string, (one: PacedCluster) => Effect.Effect<void>> = {
  "the pump": (one) => one.pump,
  "a request": (one) => Effect.andThen(one.catchUp, one.catchUp),
  "a pause": (one) => Effect.andThen(one.run(), one.pause),
  "a step": (one) => Effect.sync(() => one.step(1_000)),
}

test.each(Object.entries(runners))("an event that throws in %s stops the simulation for good", async (_, runner) => {
  const one = new PacedCluster(alone(), 100)
  const clock = Object.assign(ticking(1), { sleep: () => Effect.void })
  const errorOf = async (effect: Effect.Effect<void>): Promise<unknown> => {
    const exit = await Effect.runPromiseExit(Effect.provideService(effect, Clock.Clock, clock))
    return Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
  }
  const { queue } = one.cluster.world
  const error = new Error("quickjs.bin cannot be loaded: 404")
  queue.runUntil(queue.now)
  queue.after(0, () => {
    throw error
  })
  await errorOf(runner(one))
  expect(one.failure).toEqual({ error })

  const { processed, now } = queue
  one.step("event")
  expect(await errorOf(one.run())).toBeUndefined()
  expect(await errorOf(one.pump)).toBe(error)
  expect(await errorOf(one.apply({ type: "heal" }))).toBe(error)
  expect([queue.processed, queue.now, one.session.log.entries]).toEqual([processed, now, []])
})

test("an input that throws halfway stops the simulation too, and one that is refused does not", async () => {
  const one = new PacedCluster(alone(), 1)
  await expect(Effect.runPromise(one.apply({ type: "crash", host: "nobody" }))).rejects.toThrow()
  expect(one.failure).toBeUndefined()

  const error = new Error("quickjs.bin cannot be loaded: 404")
  const host = one.cluster.world.host("manager1") ?? expect.unreachable()
  vi.spyOn(host, "engineRequest").mockImplementation(() => {
    throw error
  })
  await expect(Effect.runPromise(one.engineRequest(host, { op: "disconnect", id: "a" }))).rejects.toBe(error)
  await expect(Effect.runPromise(one.pump)).rejects.toBe(error)
})
