import { expect } from "vitest"
import { Performer } from "../../../../cli/watch/app/perform.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import type { Problem } from "../../../../nodes/protocol/problem.ts"
import { ProjectCluster } from "../../../cli/stack/project.ts"

export const file = (keys: string, others = ""): string =>
  `{ services: { app: { ${keys} }, ${others} }, volumes: { data: {} } }`
export const server = (deploy = "", more = ""): string => `image: nginx, deploy: { ${deploy} }, ${more}`
export const script = (text: string, deploy = ""): string =>
  `image: alpine, command: [sh, -c, "${text}"], deploy: { ${deploy} }`
export const where = (constraint: string): string => `placement: { constraints: ["${constraint}"] }`
export const hostPort = "ports: [{ target: 80, published: 8080, mode: host }]"
export const database = (policy: string): string =>
  server(`${where("node.role==worker")}, labels: { drydock.volume: ${policy} }`, "volumes: [data:/data]")

/** A cluster with a screen of 80x24. */
export class Troubled extends ProjectCluster {
  constructor(managers = 1) {
    super({ managers, workers: 2 }, { servesMachines: true })
  }

  get problems(): ReadonlyArray<Problem> {
    return this.status().problems ?? []
  }

  get commands(): ReadonlyArray<string> {
    return this.problems.flatMap(({ Repair }) => Repair?.Command ?? [])
  }

  async release(text: string): Promise<void> {
    expect(await this.deploy(text, "--detach")).toMatchObject({ code: 0 })
    this.cluster.run("40s")
  }

  /** Runs a command line without quotes, and lets the cluster settle. */
  async type(line: string): Promise<void> {
    expect(await this.run(...line.replace(/^drydock /, "").split(" "))).toMatchObject({ code: 0 })
    this.cluster.run("40s")
  }

  /** The host of the first running task of the service "app". */
  get home(): string {
    return this.cluster.node(this.cluster.running("shop_app")[0]?.NodeID ?? "").Description.Hostname
  }

  /** Opens the screen and presses keys. A function is what happens between two of them. Returns the last frame. */
  async screen(...keys: ReadonlyArray<string | (() => Promise<void>)>): Promise<string> {
    let state: State = opening({ size: { columns: 80, rows: 24 }, unicode: true, status: this.status() })
    const performer = new Performer(
      () => this.engine(),
      (event) => {
        state = reduce(state, event).state
      },
    )
    for (const key of keys) {
      if (typeof key !== "string") {
        await key()
        continue
      }
      const next = reduce(state, { type: "key", key })
      state = next.state
      for (const effect of next.effects)
        if (effect.type === "dry run" || effect.type === "apply") await performer.perform(effect)
    }
    return render(state).map(plainText).join("\n")
  }
}

/** A frame as running text, so that a sentence is found where it wraps. */
export const unwrapped = (frame: string): string => frame.replace(/\s+/g, " ")
