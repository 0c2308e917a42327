import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

class Scripted extends Checkout {
  push(script: string, exitCode = 0): Promise<string> {
    this.save({ web: sleeper, script: { ...sleeper, command: ["sh", "-c", script] } })
    return this.deploys(exitCode)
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

describe("a service that is not a job, and finished last time", () => {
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
})
