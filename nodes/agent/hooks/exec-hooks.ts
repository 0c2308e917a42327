import type { Hook } from "../../../core/model/labels/values/hooks.ts"
import type { EngineCommand } from "../../engine/engine.ts"

/** Runs the hooks of `post_start` or `pre_stop` in a container, one after the other, until one fails. */
export class ExecHooks {
  readonly #key: string
  #remaining: ReadonlyArray<Hook>
  #failure: string | undefined

  constructor(key: "post_start" | "pre_stop", hooks: ReadonlyArray<Hook> = []) {
    this.#key = key
    this.#remaining = hooks
  }

  get failure(): string | undefined {
    return this.#failure
  }

  get hasSucceeded(): boolean {
    return this.#remaining.length === 0 && this.#failure === undefined
  }

  /** The command for the next hook; undefined when there is none. */
  next(containerId: string): EngineCommand | undefined {
    const [hook] = this.#remaining
    return hook && { op: "hook", containerId, hook }
  }

  exited(exitCode: number, output: string): void {
    if (exitCode === 0) this.#remaining = this.#remaining.slice(1)
    else this.fail(`exited with code ${exitCode}${output === "" ? "" : `: ${output}`}`)
  }

  /** Fails the hooks. In the error, `how` follows words such as "post_start hook". */
  fail(how: string): void {
    this.#remaining = []
    this.#failure ??= `${this.#key} hook ${how}`
  }

  skip(): void {
    this.#remaining = []
  }
}
