import * as api from "../../../client/api/index.ts"
import { type Engine, engineNow } from "../../../client/engine-client.ts"
import { CliError, isOutOfSequence, ResponseError } from "../../../client/errors.ts"
import { messageOf } from "../../../core/thrown.ts"
import { withShortImages } from "../../format/short-images.ts"
import { askWhy } from "../../history/ask-why.ts"
import { statementLine } from "../../history/format.ts"
import { type Change, wordsFor } from "./changes.ts"
import { followLog } from "./logs/follow.ts"
import type { LogSubject } from "./logs/log.ts"
import { type PreparedChange, prepareChange } from "./prepare-change.ts"
import { prepareRepair } from "./prepare-repair.ts"
import type { ScreenEvent } from "./reduce.ts"
import type { Effect } from "./state.ts"

/** Executes the screen's effects on the engine and reports the results. */
export class Performer {
  readonly #engine: () => Engine
  readonly #emit: (happening: ScreenEvent) => void
  #following: AbortController | undefined
  /** The last change that was proposed. */
  #prepared: { readonly request: number; readonly prepared: Promise<PreparedChange> } | undefined

  constructor(engine: () => Engine, emit: (happening: ScreenEvent) => void) {
    this.#engine = engine
    this.#emit = emit
  }

  /** Never rejects: errors are shown on the screen. */
  async perform(effect: Extract<Effect, { type: "unfollow" | "logs" | "dry run" | "why" }> | Action): Promise<void> {
    if (effect.type === "unfollow") this.stop()
    else if (effect.type === "logs") await this.#follow(effect.subject, effect.stream)
    else if (effect.type === "dry run") await this.#prepare(effect.change, effect.request)
    else if (effect.type === "why") await this.#explain(effect.id, effect.request)
    else await this.#act(effect)
  }

  stop(): void {
    this.#following?.abort()
    this.#following = undefined
  }

  async #explain(id: string, request: number): Promise<void> {
    const engine = this.#engine()
    const answer = await askWhy(engine, id).then(
      ({ Statements }) => {
        const now = engineNow({ engine, now: Date.now })
        return {
          lines: Statements.map((one) => `${"  ".repeat(one.Depth)}${withShortImages(statementLine(one, now))}`),
        }
      },
      (error: unknown) => ({ error: firstLine(error) }),
    )
    this.#emit({ type: "why", request, answer })
  }

  async #prepare(change: Change, request: number): Promise<void> {
    const prepared = retriedIfOutdated(() =>
      change.type === "repair" ? prepareRepair(this.#engine(), change.repair) : prepareChange(this.#engine(), change),
    )
    this.#prepared = { request, prepared }
    const dryRun = await prepared.then(
      ({ lines }) => ({ lines, isRefused: false }),
      (error: unknown) => ({ lines: [firstLine(error)], isRefused: true }),
    )
    this.#emit({ type: "dry run", request, dryRun })
  }

  async #act(effect: Action): Promise<void> {
    try {
      const text = await this.#do(effect)
      this.#emit({ type: "told", message: { text, tone: "good" } })
    } catch (error) {
      this.#emit({ type: "told", message: { text: firstLine(error), tone: "bad" } })
    }
  }

  async #do(effect: Action): Promise<string> {
    const engine = this.#engine()
    switch (effect.type) {
      case "drydock":
        await engine.post(effect.path, { ...(effect.body !== undefined && { body: effect.body }) })
        return effect.done
      case "scale":
        await retriedIfOutdated(async () => {
          const { ID, Version, Spec } = await api.inspectService(engine, effect.service)
          const body = { ...Spec, Mode: { Replicated: { Replicas: effect.replicas } } }
          await api.updateService(engine, ID, { query: { version: Version.Index }, body })
        })
        return `${effect.name} is scaled to ${effect.replicas}`
      case "apply": {
        if (this.#prepared?.request !== effect.request) throw new CliError("nothing was done: there is no dry run")
        const prepared = await this.#prepared.prepared
        await retriedIfOutdated(() => prepared.apply(engine))
        return wordsFor(effect.change).done
      }
    }
  }

  async #follow(subject: LogSubject, stream: number): Promise<void> {
    this.stop()
    const following = new AbortController()
    this.#following = following
    let reason = "the logs have ended"
    try {
      await followLog(this.#engine(), subject, following.signal, (lines) =>
        this.#emit({ type: "log lines", stream, lines }),
      )
    } catch (error) {
      reason = firstLine(error)
    }
    if (!following.signal.aborted) this.#emit({ type: "log end", stream, reason })
  }
}

const attempts_max = 5

/**
 * Retries an update that is out of sequence. An object's status can change, and with it its version, between reading it
 * and sending the update.
 */
async function retriedIfOutdated<A>(readAndWrite: () => Promise<A>): Promise<A> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await readAndWrite()
    } catch (error) {
      if (attempt === attempts_max || !isOutOfSequence(error)) throw error
    }
  }
}

type Action = Extract<Effect, { type: "apply" | "scale" | "drydock" }>

export const firstLine = (error: unknown): string =>
  (error instanceof ResponseError
    ? error.message.replace(/^Error response from daemon: (rpc error: code = \w+ desc = )?/, "")
    : messageOf(error)
  ).split("\n", 1)[0] ?? ""
