import * as api from "../../../client/api/index.ts"
import { at, type Engine } from "../../../client/engine-client.ts"
import { messageOf, ResponseError } from "../../../client/errors.ts"
import { frames } from "../../../client/stream.ts"
import type { Meta } from "../../../core/model/common.ts"
import type { ScreenEvent } from "./reduce.ts"
import type { Effect } from "./state.ts"

/** Executes the screen's effects on the engine and reports the results. */
export class Performer {
  readonly #engine: () => Engine
  readonly #emit: (happening: ScreenEvent) => void
  #following: AbortController | undefined

  constructor(engine: () => Engine, emit: (happening: ScreenEvent) => void) {
    this.#engine = engine
    this.#emit = emit
  }

  /** Never fails: what goes wrong is told. */
  async perform(effect: Exclude<Effect, { type: "quit" | "suspend" | "look back" }>): Promise<void> {
    if (effect.type === "unfollow") this.stop()
    else if (effect.type === "logs") await this.#follow(effect.path, effect.stream)
    else await this.#act(effect)
  }

  async #act(effect: Action): Promise<void> {
    try {
      const text = await this.#do(effect)
      this.#emit({ type: "told", message: { text, tone: "good" } })
    } catch (error) {
      this.#emit({ type: "told", message: { text: firstLine(error), tone: "bad" } })
    }
  }

  stop(): void {
    this.#following?.abort()
    this.#following = undefined
  }

  async #do(effect: Action): Promise<string> {
    switch (effect.type) {
      case "drydock":
        await this.#engine().post(effect.path, { ...(effect.body !== undefined && { body: effect.body }) })
        return effect.done
      case "availability": {
        const node = await api.inspectNode(this.#engine(), effect.node)
        await this.#update("nodes", node, { ...node.Spec, Availability: effect.to })
        return `${effect.name} is set to ${effect.to}`
      }
      case "scale": {
        const service = await api.inspectService(this.#engine(), effect.service)
        const Mode = { Replicated: { Replicas: effect.replicas } }
        await this.#update("services", service, { ...service.Spec, Mode })
        return `${effect.name} is scaled to ${effect.replicas}`
      }
      case "restart": {
        const service = await api.inspectService(this.#engine(), effect.service)
        const { TaskTemplate } = service.Spec
        const ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1
        await this.#update("services", service, {
          ...service.Spec,
          TaskTemplate: { ...TaskTemplate, ForceUpdate },
        })
        return `the tasks of ${effect.name} are replaced`
      }
    }
  }

  async #update(kind: "nodes" | "services", object: Meta, body: unknown): Promise<void> {
    await this.#engine().post(at(kind, object.ID, "/update"), { query: { version: object.Version.Index }, body })
  }

  async #follow(path: string, stream: number): Promise<void> {
    this.stop()
    const following = new AbortController()
    this.#following = following
    const query = { stdout: 1, stderr: 1, follow: 1, tail: 200, timestamps: 0 }
    let reason = "the logs have ended"
    try {
      const body = this.#engine().stream(path, { query, signal: following.signal })
      for await (const { output, data } of frames(body)) {
        const lines = data.toString("utf8").replace(/\n$/, "").split("\n")
        this.#emit({ type: "log lines", stream, lines: output === "error" ? lines.map((line) => `! ${line}`) : lines })
      }
    } catch (error) {
      reason = firstLine(error)
    }
    if (!following.signal.aborted) this.#emit({ type: "log end", stream, reason })
  }
}

type Action = Extract<Effect, { type: "availability" | "scale" | "restart" | "drydock" }>

const firstLine = (error: unknown): string =>
  (error instanceof ResponseError
    ? error.message.replace(/^Error response from daemon: /, "")
    : messageOf(error)
  ).split("\n", 1)[0] ?? ""
