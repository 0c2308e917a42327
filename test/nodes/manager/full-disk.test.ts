import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { diskRefuses } from "../../../nodes/manager/request-deadlines.ts"
import { LoneManager } from "./lone-manager.ts"

const config = (Name: string) => ({ op: "config.create", spec: { Name, Labels: {}, Data: "eA==" } }) as const

function filled(): LoneManager {
  const lone = new LoneManager()
  expect(Result.isSuccess(lone.ask(config("before")))).toBe(true)
  lone.isDiskFull = true
  return lone
}

describe("the only manager, on a full disk,", () => {
  it("tells a client why after three seconds, and all later ones at once", () => {
    const lone = filled()
    const begun = lone.now
    expect(lone.ask(config("first"))).toEqual(Result.fail(diskRefuses))
    expect(lone.ask(config("second"))).toEqual(Result.fail(diskRefuses))
    expect(lone.ask({ op: "node.list", filters: {} })).toEqual(Result.fail(diskRefuses))
    expect(lone.now - begun).toBe(3_000)
  })

  it("goes on when there is room, without what it has refused at once", () => {
    const lone = filled()
    lone.ask(config("first"))
    lone.ask(config("refused"))
    lone.isDiskFull = false
    for (const end = lone.now + 2_000; lone.now < end; ) lone.wake()
    expect(Result.isSuccess(lone.ask(config("after")))).toBe(true)
    const names = [...lone.manager.store.all("configs")].map(({ Spec }) => Spec.Name)
    expect(names.sort()).toEqual(["after", "before", "first"])
  })
})
