import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import fc from "fast-check"
import { describe, expect, it, onTestFinished } from "vitest"
import { Monitor } from "../../../rehearsal/monitor.ts"
import { figuresOf } from "../../../rehearsal/requests.ts"
import {
  assertProperty,
  type Check,
  type ClusterRun,
  type ClusterStep,
  clusterSchedules,
  noLostRequests,
  outageAtMost,
  runSchedule,
} from "../../../sim/chaos/index.ts"
import { Cluster, type Input, StackError } from "../../../sim/index.ts"
import { Tally } from "../../../sim/ports/tally.ts"
import { readRecording } from "../../../sim/session/recording.ts"
import { replayRecording, Sequel } from "../../../sim/session/replay.ts"
import { Session } from "../../../sim/session/session.ts"
import { Cleaner } from "../../../sim/session/sharing/cleaner.ts"
import { Texts } from "../../../sim/session/sharing/texts.ts"
import { deploySite, onWorker1, site, url } from "./site.ts"

const startFirst = { update_config: { order: "start-first" } }

describe("steady traffic", () => {
  it("keeps its rate until it is stopped, and counts an error status as a failure", () => {
    const cluster = site()
    const [found, missing] = [cluster.traffic(url), cluster.traffic(`${url}missing`, { rate: 10 })]
    cluster.run(990)
    expect(found.stop()).toEqual({ good: 20, failed: 0, longestOutage_ms: 0, failures: {} })
    expect(missing.stop()).toEqual({ good: 0, failed: 10, longestOutage_ms: 1000, failures: { "HTTP 404": 10 } })
    cluster.run("1s")
    expect(found.stop().good).toBe(20)
  })

  it("completes an open request after a short cut", () => {
    const cluster = site({}, onWorker1)
    cluster.setLink("worker1", "worker2", { latency: 100 })
    const traffic = cluster.traffic("http://worker2:8080", { rate: 0.1 })
    cluster.run(250)
    cluster.cut("worker1", "worker2")
    cluster.run("2s")
    expect(traffic.report()).toMatchObject({ good: 0, failed: 0 })
    cluster.heal()
    cluster.run("7s")
    expect(traffic.report()).toMatchObject({ good: 1, failed: 0 })
  })

  it.each([url, "http://manager1:8080/"])("to %s reaches a broken replica, also beside other traffic", (target) => {
    const cluster = site({}, { replicas: 2 })
    cluster.exec(cluster.running("site_web")[0], "rm /tmp/index.html")
    const both = [cluster.traffic(target), cluster.traffic(target)]
    cluster.run(990)
    for (const traffic of both) expect(traffic.stop()).toMatchObject({ good: 10, failed: 10 })
  })

  it("gives no result if the test forgot to let time pass", () => {
    const cluster = site()
    const traffic = cluster.traffic(url)
    cluster.scale("site_web", 0)
    expect(() => traffic.stop()).toThrow("sent only one request")
  })

  it("measures the outage that a rehearsal computes for a crash", () => {
    const cluster = site()
    const monitor = new Monitor(cluster)
    const from = cluster.now
    const traffic = cluster.traffic(url)
    cluster.crash(cluster.hostOf(cluster.running("site_web")[0]))
    cluster.runUntil(() => {
      monitor.look()
      return cluster.now > from + 30_000
    })
    const { outage_ms } = figuresOf(
      "site_web",
      { samples: monitor.samples, loads: new Map(), calls: new Map() },
      from,
      cluster.now,
    )
    expect(outage_ms).toBeGreaterThan(5_000)
    expect(Math.abs(traffic.stop().longestOutage_ms - outage_ms)).toBeLessThanOrEqual(100)
  })

  it("finds the longest outage in whatever order requests end", () => {
    const numbers = Array.from({ length: 20 }, (_, i) => i)
    fc.assert(
      fc.property(fc.shuffledSubarray(numbers), (failed) => {
        const tally = new Tally(50)
        for (const number of failed) tally.addFailed(number, "ETIMEDOUT")
        const series = numbers
          .map((i) => (failed.includes(i) ? "x" : " "))
          .join("")
          .split(" ")
        expect(tally.report().longestOutage_ms).toBe(50 * Math.max(...series.map(({ length }) => length)))
      }),
    )
  })
})

describe("a recording", () => {
  const read = (path: string) => Result.getOrThrow(readRecording(readFileSync(path, "utf8")))

  it("replays requests and traffic to the same digest", () => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-traffic-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const cluster = site({}, { replicas: 2 })
    cluster.setNetwork({ loss: 0.1, delay: 0.3 })
    const traffic = cluster.traffic(url)
    cluster.fetch(url)
    cluster.crash("worker1")
    cluster.run("4s")
    expect(traffic.stop().failed).toBeGreaterThan(0)
    const recording = read(cluster.saveRecording(join(folder, "run.jsonl")).path)
    expect(() => [...replayRecording(recording)]).not.toThrow()
  })

  it("that is shared keeps a request to a placeholder, without its headers", () => {
    const inputs: Array<Input> = []
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 1, observeInput: (input) => inputs.push(input) })
    deploySite(cluster, { image: "acme/shop", command: undefined })
    cluster.fetch(url, { method: "POST", body: "vote=a", headers: { Authorization: "sesame", "X-Own": "almond" } })
    const cleaner = new Cleaner(new Texts({ shipped: new Set(["vote=a"]) }))
    const shared = JSON.stringify(inputs.map((input) => cleaner.input(input)))
    expect(shared).toContain("vote=a")
    expect(shared).not.toMatch(/sesame|almond/)
  })

  it("of version 2 still sends the bytes of its connections", () => {
    const cluster = site({ command: ["sh", "-c", "nc -l -p 80 >/tmp/got; sleep 1d"] }, onWorker1)
    const [task] = cluster.running("site_web")
    const containerId = task?.Status.ContainerStatus?.ContainerID ?? ""
    cluster.apply({ type: "engine", host: "worker1", request: { op: "connect", id: "a", containerId, port: 80 } })
    cluster.apply({ type: "engine", host: "worker1", request: { op: "send", id: "a", data: "hello" } })
    cluster.run("1s")
    expect(cluster.exec(task, "cat /tmp/got").stdout).toBe("hello")
  })

  it("of version 4 keeps the names that its stack's links gave", () => {
    const { options, entries, end } = read("test/releases/recording-4.jsonl")
    const session = new Session(options)
    new Sequel(session, entries).runUntil(end.at)
    expect([...session.world.ignoredNames]).toEqual(["api.internal"])
  })

  it("of version 3 still sends its requests", () => {
    const { options, entries, end } = read("test/releases/recording-3.jsonl")
    const session = new Session(options)
    new Sequel(session, entries).runUntil(end.at)
    const logs = session.world.hosts.flatMap(({ engine }) =>
      engine.containers().flatMap(({ Id }) => engine.logs(Id, {})),
    )
    expect(logs.map(({ data }) => data.trim())).toEqual(["/once", "/steady", "/steady"])
  })
})

describe("rollbackStack", () => {
  it("returns to the last release or to a given one, without losing a request", () => {
    const cluster = site({}, startFirst)
    for (const version of [2, 3]) deploySite(cluster, {}, startFirst, version)
    const traffic = cluster.traffic(url)
    cluster.rollbackStack("site")
    cluster.converge()
    expect(cluster.fetch(url).body).toMatch(/^v2/)
    cluster.rollbackStack("site", { to: 3 })
    cluster.converge()
    expect(cluster.fetch(url).body).toMatch(/^v3/)
    expect(traffic.stop().failed).toBe(0)
  })

  it("throws if there is nothing to return to", () => {
    const cluster = site()
    expect(() => cluster.rollbackStack("site")).toThrow(/release/)
    expect(() => cluster.rollbackStack("shop")).toThrow(/shop/)
    expect(() => cluster.rollbackStack("site", { to: 0 })).toThrow(TypeError)
  })

  it("puts a service on another volume only when told to", () => {
    const cluster = site()
    for (const volume of ["old", "new"]) {
      cluster.deploy(
        { text: `{ services: { db: { image: redis, volumes: ["${volume}:/data"] } }, volumes: { ${volume}: {} } }` },
        "shop",
      )
      cluster.converge()
    }
    const mounted = () => cluster.service("shop_db").Spec.TaskTemplate.ContainerSpec?.Mounts?.[0]?.Source
    expect(() => cluster.rollbackStack("shop")).toThrow(StackError)
    expect(mounted()).toBe("shop_new")
    cluster.rollbackStack("shop", { changeVolumes: true })
    expect(mounted()).toBe("shop_old")
  })
})

describe("in a chaos property", () => {
  const withSite = (deploy: object) => ({ strict: true, setup: (cluster: Cluster) => deploySite(cluster, {}, deploy) })
  const failureOf = (step: ClusterStep, check: Check<ClusterRun>, deploy: object) =>
    runSchedule({ target: "cluster", seed: 1, managers: 1, workers: 2, steps: [step] }, [check], withSite(deploy))
      .failure?.what

  it("noLostRequests holds for updates that start first, and not for others", () => {
    const schedules = clusterSchedules(fc, { managers: 1, workers: 2, faults: ["update"], maxSteps: 3 })
    const check = (deploy: object) => () =>
      assertProperty(fc, schedules, [noLostRequests(url, { rate: 2 })], { ...withSite(deploy), seed: 1, numRuns: 4 })
    expect(check(startFirst)).not.toThrow()
    expect(check({})).toThrow(/^no lost requests: a request to .* failed \(ECONNREFUSED\)/)
  })

  it("outageAtMost holds after a crash only with a second replica", () => {
    const crash = { do: "crash", host: "worker1", wait_ms: 10_000 } as const
    const check = outageAtMost(url, "1s", { rate: 5 })
    expect(failureOf(crash, check, { replicas: 2 })).toBeUndefined()
    expect(failureOf(crash, check, onWorker1)).toContain("was down for more than 1000 ms")
  })

  it("outageAtMost follows an outage that outlasts the steps", () => {
    const scale = { do: "scale", service: "site_web", replicas: 0, wait_ms: 1000 } as const
    expect(failureOf(scale, outageAtMost(url, "1m"), {})).toContain("was down")
    expect(failureOf(scale, outageAtMost(url, "11m", { rate: 0.1 }), {})).toContain("was down")
  })

  it("a wrong URL is a mistake of the test, and no finding", () => {
    expect(() => failureOf({ do: "heal", wait_ms: 0 }, noLostRequests("8080"), {})).toThrow(TypeError)
  })
})
