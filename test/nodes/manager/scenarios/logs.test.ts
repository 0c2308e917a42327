import { expect, test } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import type { LogChunk } from "../../../../nodes/manager/log-broker/chunk.ts"
import type { LogOptions } from "../../../../nodes/protocol/log-broker.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"

const everything: LogOptions = { follow: false, stdout: true, stderr: true }

/** Reads at a machine as a client does that takes each chunk at once, or only when told. */
function read(cluster: Cluster, at: string, service: string, options: Partial<LogOptions> = {}, eager = true) {
  const lines: Array<string> = []
  const tickets: Array<string> = []
  const state = { ended: false, error: "" }
  const host = cluster.world.host(at)
  if (!host?.node) throw new Error(at)
  const reader = host.node.control.readLogs(
    { services: [cluster.service(service).ID], tasks: [] },
    { ...everything, ...options },
    (chunk: LogChunk) => {
      if (chunk.type === "end") {
        state.ended = true
        state.error = chunk.error ?? ""
        return
      }
      for (const { member, entries } of chunk.parts) {
        for (const entry of entries) lines.push(`${member.hostname} ${entry.stream} ${entry.data.trimEnd()}`)
      }
      if (chunk.ticket === undefined) return
      if (eager) cluster.world.queue.after(0, () => reader.taken(chunk.ticket ?? ""))
      else tickets.push(chunk.ticket)
    },
  )
  return { lines, state, reader, tickets }
}

const talker = (script: string, replicas = 2) => ({
  Name: "talker",
  TaskTemplate: { ContainerSpec: { Image: "busybox", Command: ["sh", "-c", script] } },
  Mode: { Replicated: { Replicas: replicas } },
})

function cluster(script: string, replicas = 2): Cluster {
  const made = new Cluster({ seed: `logs ${script}`, managers: 3, workers: 2 })
  made.createService(talker(script, replicas))
  made.converge()
  made.run(seconds(2))
  return made
}

test("every manager reads the logs of all tasks, wherever they run", () => {
  const world = cluster("echo one; echo two >&2; exec sleep 1d", 5)
  for (const at of ["manager1", "manager2", "manager3"]) {
    const { lines, state } = read(world, at, "talker")
    world.runUntil(() => state.ended, { within: seconds(5) })
    expect(lines.filter((line) => line.endsWith("stdout one"))).toHaveLength(5)
    expect(lines.filter((line) => line.endsWith("stderr two"))).toHaveLength(5)
    expect(new Set(lines.map((line) => line.split(" ")[0])).size).toBe(5)
  }
})

test("logs can be limited by tail, by stream and by since", () => {
  const world = cluster("echo one; echo two >&2; sleep 1; echo three; exec sleep 1d", 1)
  const texts = (options: Partial<LogOptions>) => {
    const { lines, state } = read(world, "manager2", "talker", options)
    world.runUntil(() => state.ended, { within: seconds(5) })
    return lines.map((line) => line.split(" ")[2])
  }
  expect(texts({})).toEqual(["one", "two", "three"])
  expect(texts({ tail: 1 })).toEqual(["three"])
  expect(texts({ tail: 2 })).toEqual(["two", "three"])
  expect(texts({ tail: 0 })).toEqual([])
  expect(texts({ stderr: false })).toEqual(["one", "three"])
  expect(texts({ stdout: false })).toEqual(["two"])
  expect(texts({ since: world.now + 1 })).toEqual([])
})

test("following a service delivers new lines, also from tasks that start later", () => {
  const world = cluster("while true; do echo tick; sleep 1; done", 1)
  const { lines, reader } = read(world, "manager3", "talker", { follow: true, tail: 0 })
  world.run(seconds(5))
  const before = lines.length
  expect(before).toBeGreaterThanOrEqual(4)
  world.scale("talker", 3)
  world.converge()
  world.run(seconds(3))
  expect(new Set(lines.map((line) => line.split(" ")[0])).size).toBe(3)
  reader.stop()
  const heard = lines.length
  world.run(seconds(30))
  expect(lines.length).toBe(heard)
})

test("a followed log continues when the leader changes", () => {
  const world = cluster("while true; do echo tick; sleep 1; done", 1)
  const started = world.running("talker")[0]?.Status.Timestamp ?? ""
  const readAt = ["manager1", "manager2", "manager3"].find((name) => name !== world.leader()) ?? ""
  const { lines } = read(world, readAt, "talker", { follow: true })
  world.run(seconds(3))
  const leader = world.leader() ?? ""
  const holder = world.hostOf(world.running("talker")[0] ?? expect.unreachable("runs"))
  if (holder !== leader) world.crash(leader)
  world.run(seconds(20))
  const passed = Math.floor((world.now - Date.parse(started)) / 1000)
  expect(Math.abs(lines.filter((line) => line.includes("tick")).length - passed)).toBeLessThanOrEqual(2)
})

test("an unreachable node is reported in the log stream", () => {
  const world = cluster("echo hello; exec sleep 1d", 2)
  const leader = world.leader() ?? ""
  const machines = world.running("talker").map((task) => world.hostOf(task) ?? "")
  const away = machines.find((name) => name !== leader) ?? expect.unreachable("two tasks, two machines")
  world.isolate(away)
  world.run(seconds(16))
  const { lines, state } = read(world, leader, "talker")
  world.runUntil(() => state.ended, { within: seconds(20) })
  expect(lines.some((line) => line.startsWith(`${away} stderr drydock: ${away} is unreachable`))).toBe(true)
})

test("a stalled reader pauses the stream, and gets the backlog once it reads again", () => {
  const world = cluster("while true; do echo tick; sleep 0.1; done", 1)
  const { lines, tickets, reader } = read(world, "manager1", "talker", { follow: true }, false)
  world.run(seconds(60))
  expect(tickets).toHaveLength(1)
  const first = lines.length
  for (let turn = 0; turn < 200 && tickets.length > 0; turn++) {
    reader.taken(tickets.shift() ?? "")
    world.run(100)
  }
  expect(lines.length).toBeGreaterThan(first + 500)
})

/** A reader that takes nothing while a task writes so many numbered lines of 1 kB, and `meanwhile` happens. */
function readLate(count: number, meanwhile: (world: Cluster) => void) {
  const world = cluster(
    `sleep 10; for i in $(seq ${count}); do echo $i ${"x".repeat(1_000)}; sleep 0.01; done; exec sleep 1d`,
    1,
  )
  const { lines, tickets, reader, state } = read(world, "manager1", "talker", { follow: true }, false)
  world.run(seconds(30))
  meanwhile(world)
  world.run(seconds(40))
  for (let turn = 0; turn < 200; turn++) {
    for (const ticket of tickets.splice(0)) reader.taken(ticket)
    world.run(100)
  }
  const numbers = lines.flatMap((line) => Number(line.split(" ")[2]) || [])
  return { ...state, numbers, notices: lines.filter((line) => line.includes("drydock:")).join("\n") }
}

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1)
const remove = (world: Cluster) => world.request({ op: "service.remove", name: "talker" })

test("a reader that is further behind than its node buffers gets each line once", () => {
  expect(readLate(400, () => {})).toMatchObject({ numbers: upTo(400), notices: "" })
})

test("a slow reader gets the rest of the log after the service was removed", () => {
  expect(readLate(200, remove)).toEqual({ numbers: upTo(200), notices: "", ended: true, error: "" })
})

test("a slow reader fails if lines were removed with their container", () => {
  const { notices, error } = readLate(400, remove)
  expect(notices).toContain("lines are missing here: no such container")
  expect(error).toContain("incomplete log stream")
})

test("a slow reader is told of lines that were rotated away, and gets the later ones", () => {
  const { notices, numbers } = readLate(1_000, () => {})
  expect(notices).toMatch(/^.*the log was rotated.*$/)
  expect(numbers.at(-1)).toBe(1_000)
})

test("two runs of one seed read the same", () => {
  const run = () => {
    const world = cluster("while true; do echo tick; sleep 0.3; done", 3)
    const { lines } = read(world, "manager2", "talker", { follow: true })
    world.run(seconds(10))
    return lines
  }
  expect(run()).toEqual(run())
})
