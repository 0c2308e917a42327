import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

class Scripted extends Checkout {
  push(script: string, exitCode = 0, flags: ReadonlyArray<string> = [], more: object = {}): Promise<string> {
    this.save({ web: sleeper, script: { ...sleeper, command: ["sh", "-c", script], ...more } })
    return this.deploys(exitCode, ...flags)
  }

  isRunning(): boolean {
    return this.started("script").some(({ State }) => State.Status === "running")
  }
}

async function finishedOnce(): Promise<Scripted> {
  const shop = new Scripted()
  await shop.push("true")
  return shop
}

const waiting = "waiting for it to finish, as it did last time"

describe("a service that is no job and finished last time", () => {
  it("has finished again when the deploy succeeds", async () => {
    const shop = await finishedOnce()
    expect(await shop.push("sleep 30")).toContain(waiting)
    expect(shop.isRunning()).toBe(false)
  })

  it("undoes the release if it fails after the monitor period, and is waited for in the next", async () => {
    const shop = await finishedOnce()
    expect(await shop.push("sleep 15; echo table is locked; exit 1", 4)).toContain("| table is locked")
    await shop.push("sleep 30")
    expect(shop.isRunning()).toBe(false)
  })

  it("is waited for by a deploy that cuts its run short", async () => {
    const shop = await finishedOnce()
    await shop.push("sleep 60", 0, ["--detach"])
    shop.cluster.run("20s")
    await shop.push("sleep 30")
    expect(shop.isRunning()).toBe(false)
  })

  it("counts as a server from the timeout on", async () => {
    const shop = await finishedOnce()
    expect(await shop.push("sleep 1d", 0, ["--timeout", "30s"])).toContain(waiting)
    expect(await shop.push("sleep 2d")).not.toContain(waiting)
  })

  it("counts as a server at once if it is always restarted", async () => {
    const shop = await finishedOnce()
    expect(await shop.push("sleep 1d", 0, [], { restart: "always" })).not.toContain(waiting)
  })

  it("is not waited for if it was a server before a bug made it exit", async () => {
    const shop = new Scripted()
    await shop.push("sleep 1d")
    shop.cluster.run("11m")
    await shop.push("true")
    expect(await shop.push("sleep 2d")).not.toContain(waiting)
  })

  it("is not waited for if it ran for longer than the deploy would wait, as a server that was shut down does", async () => {
    const shop = new Scripted()
    await shop.push("sleep 700")
    shop.cluster.run("12m")
    expect(await shop.push("sleep 701")).not.toContain(waiting)
    shop.cluster.run("12m")
    expect(await shop.push("sleep 30", 0, ["--timeout", "1h"])).toContain(waiting)
  })

  it("is waited for if only an earlier run was that long, as a first import is", async () => {
    const shop = new Scripted()
    await shop.push("sleep 700")
    shop.cluster.run("12m")
    await shop.push("sleep 1")
    await shop.push("sleep 15; exit 1", 4)
  })

  it("does not delay a rollback to a release in which it was a server", async () => {
    const shop = new Scripted()
    await shop.push("sleep 1d")
    await shop.push("true")
    const { code, text } = await shop.run("stack", "rollback", "shop")
    expect(text).not.toContain(waiting)
    expect([code, shop.isRunning()]).toEqual([0, true])
  })
})
