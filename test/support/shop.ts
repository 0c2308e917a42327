import { expect } from "vitest"
import { clusterViewOf } from "../../cli/watch/cluster-view.ts"
import { asciiGlyphs } from "../../cli/watch/glyphs.ts"
import type { Task } from "../../core/model/task.ts"
import type { ShownRelease } from "../../nodes/protocol/release.ts"
import { statusOf } from "../../sim/cluster/status.ts"
import { Checkout, sleeper } from "../client/deploy/project.ts"

export const server = { ...sleeper, restart: "always" }

export const onWorker = { placement: { constraints: ["node.role==worker"] } }

/** The project "shop" on a simulated cluster, and what an operator does with it. A service is named by its key. */
export class Shop extends Checkout {
  /** Runs a command line without quotes, and returns what it prints. */
  async does(line: string, exitCode = 0): Promise<string> {
    const { code, text } = await this.run(...line.split(" "))
    expect(code, text).toBe(exitCode)
    return text
  }

  /** Those that run, by slot. */
  tasks(service: string): ReadonlyArray<Task> {
    return this.cluster.running(`shop_${service}`).toSorted((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0))
  }

  hosts(service: string): ReadonlyArray<string> {
    return [...new Set(this.tasks(service).map((task) => this.cluster.hostOf(task) ?? ""))]
  }

  /** What a command prints in each replica. $SLOT is its number. */
  each(service: string, command: string): ReadonlyArray<string> {
    const outputs = this.tasks(service).map((task) => this.cluster.exec(task, `SLOT=${task.Slot}; ${command}`).stdout)
    return outputs.map((text) => text.trim().replace(/\s+/g, " "))
  }

  settle(): void {
    this.cluster.run("20s")
    this.cluster.converge({ allowRollback: true })
  }

  /** Drains the node of the service's first replica, and returns its name. */
  async drain(service: string): Promise<string> {
    const [host = ""] = this.hosts(service)
    await this.run("node", "update", "--availability", "drain", host)
    this.settle()
    expect(this.hosts(service)).not.toContain(host)
    return host
  }

  /** Crashes a host for a minute. Returns the function that starts it again. */
  lose(host = ""): () => void {
    this.cluster.apply({ type: "crash", host })
    this.cluster.run("1m")
    return () => {
      this.cluster.apply({ type: "start", host })
      this.settle()
    }
  }

  reboot(host = ""): void {
    const start = this.lose(host)
    start()
  }

  async releases(): Promise<ReadonlyArray<ShownRelease>> {
    return JSON.parse((await this.run("stack", "history", "--json", "shop")).text).Releases
  }

  async states(): Promise<ReadonlyArray<string | undefined>> {
    return (await this.releases()).map(({ Outcome }) => Outcome?.State)
  }

  healthLine(): string {
    const { world, journal } = this.cluster
    const status = statusOf(world, journal, world.leader(), { speed: 1, hostOf: () => undefined })
    return clusterViewOf(status, asciiGlyphs).health.text
  }
}
