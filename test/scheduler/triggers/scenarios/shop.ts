import { expect } from "vitest"
import { Checkout, sleeper } from "../../../client/deploy/project.ts"

const volumes = ["log:/log"]

/** Each run writes a line before its script, and one after it. */
export const job = (triggers: object, script = "true", word = "run") => ({
  image: "alpine",
  command: ["sh", "-c", `echo ${word} $$(date +%H:%M) >>/log/starts; ${script} && echo ${word} >>/log/ends`],
  stop_signal: "SIGKILL",
  volumes,
  triggers,
})

export const on = (cron: string, more: object = {}) => ({ schedule: [{ cron, ...more }] })

/** A project whose jobs share a volume with the service db, on worker1. Its clock starts at 09:00. */
export class JobShop extends Checkout {
  push(jobs: object, services: object = {}, exitCode = 0, ...flags: ReadonlyArray<string>): Promise<string> {
    const db = {
      ...sleeper,
      command: "sleep 999d",
      restart: "always",
      volumes,
      deploy: { placement: { constraints: ["node.hostname==worker1"] } },
    }
    this.save({ db, ...services }, { jobs, volumes: { log: {} } })
    return this.deploys(exitCode, ...flags)
  }

  async says(line: string, exitCode = 0): Promise<string> {
    const { code, text } = await this.run(...line.split(" "))
    expect(code, text).toBe(exitCode)
    return text
  }

  lines(file = "starts"): ReadonlyArray<string> {
    return this.shell("db", `cat /log/${file}`).split("\n").filter(Boolean)
  }

  /** `time`: "09:30" */
  until(time: string): void {
    this.skip(Date.parse(`2026-01-01T${time}Z`) - this.cluster.now)
  }

  skip(span_ms: number): void {
    this.cluster.apply({ type: "skip", span_ms })
    this.cluster.run(span_ms)
  }

  /** The number of the job tick's containers that really run. */
  get ticking(): number {
    return this.started("tick").filter(({ State }) => State.Status === "running").length
  }
}
