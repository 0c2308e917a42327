import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import type { Answer } from "../../../core/errors.ts"
import { storeWarnings } from "../../../nodes/manager/store-quota.ts"
import { LoneManager } from "./lone-manager.ts"

const storeBytes_max = 500_000

const config = (name: string, bytes = 50_000) =>
  ({ op: "config.create", spec: { Name: name, Labels: {}, Data: "A".repeat(bytes) } }) as const

const web = (Replicas: number) => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "nginx" } },
  Mode: { Replicated: { Replicas } },
})

const wordsOf = (answer: Answer<unknown>): string => (Result.isFailure(answer) ? answer.failure.message : "done")

/** A cluster with a service, filled with configs until the next one is refused. */
function full(): { readonly lone: LoneManager; readonly configs: number; readonly refusal: string } {
  const lone = new LoneManager({ storeBytes_max })
  expect(wordsOf(lone.ask({ op: "service.create", spec: web(1) }))).toBe("done")
  for (let configs = 0; configs < 100; configs++) {
    const refusal = wordsOf(lone.ask(config(`c${configs}`)))
    if (refusal !== "done") return { lone, configs, refusal }
  }
  throw new Error("never full")
}

function update(lone: LoneManager, replicas: number): string {
  const [service] = lone.manager.store.all("services")
  const version = service?.Version.Index ?? 0
  return wordsOf(lone.ask({ op: "service.update", name: "web", version, spec: web(replicas), rollback: false }))
}

describe("a store that is full", () => {
  it("refuses a new object with an error that says what to do, and stores nothing of it", () => {
    const { lone, configs, refusal } = full()
    expect(configs).toBe(9)
    expect(refusal).toMatch(
      /^rpc error: code = ResourceExhausted desc = the swarm's store is full: it has 0\.\d of 0\.5 MiB/,
    )
    expect(lone.manager.store.count("configs")).toBe(configs)
    expect(lone.manager.store.bytes).toBeLessThan(storeBytes_max)
    // What fits still goes in.
    expect(wordsOf(lone.ask(config("small", 8)))).toBe("done")
  })

  it("lets things be removed, and then others be created", () => {
    const { lone } = full()
    expect(wordsOf(lone.ask({ op: "config.remove", name: "c0" }))).toBe("done")
    expect(wordsOf(lone.ask(config("another")))).toBe("done")
  })

  it("refuses a scale-up whose tasks would not fit, but accepts small updates and a scale-down", () => {
    const { lone } = full()
    expect(update(lone, 2000)).toContain("store is full")
    expect(update(lone, 2)).toBe("done")
    expect(update(lone, 1)).toBe("done")
  })

  it("is there again after a restart, and still full", () => {
    const { lone, configs } = full()
    const { bytes } = lone.manager.store
    lone.restart()
    expect(wordsOf(lone.ask(config("more")))).toContain("store is full")
    expect(lone.manager.store.count("configs")).toBe(configs)
    expect(lone.manager.store.bytes / bytes).toBeCloseTo(1, 2)
  })
})

describe("warnings of a full store", () => {
  it("begin at 80%, and change when the store is full", () => {
    expect(storeWarnings(79, 100)).toEqual([])
    expect(storeWarnings(80, 100)).toEqual([expect.stringContaining("When it is full, nothing can be created")])
    expect(storeWarnings(100, 100)).toEqual([expect.stringContaining("MiB. Nothing can be created")])
  })
})
