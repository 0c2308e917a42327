import { type Instant, seconds } from "../../../core/instant.ts"
import { hooksLabel, hooksOf } from "../../../core/model/labels/values/hooks.ts"
import type { EngineCommand, EngineOp, EngineReply } from "../../engine/engine.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import { stopGrace } from "../container-request.ts"
import { failureWithDetail, withoutSecrets } from "../failure.ts"
import { ExecHooks } from "./exec-hooks.ts"
import { InitSteps, type StepContext } from "./init-steps.ts"

/** How many of the last characters of a hook's output its error quotes. */
const quotedOutput_max = 250

/** The minimum time for `pre_stop`. With a grace period of 0, it would not get to run at all. */
const preStop_ms_min = seconds(1)

/** The hooks of one task. Its controller asks for their commands at the right moments, and passes on the replies. */
export class TaskHooks {
  readonly steps: InitSteps
  readonly #postStart: ExecHooks
  readonly #preStop: ExecHooks
  readonly #assignment: Assignment
  /** The command that the engine has not answered yet. */
  #busy: { readonly op: EngineOp; readonly by: InitSteps | ExecHooks } | undefined
  #stopBy: Instant | undefined

  private constructor(assignment: Assignment) {
    const { PreStart, PostStart, PreStop } = hooksOf(assignment.spec)
    this.#assignment = assignment
    this.steps = new InitSteps(PreStart)
    this.#postStart = new ExecHooks("post_start", PostStart)
    this.#preStop = new ExecHooks("pre_stop", PreStop)
  }

  /**
   * Creates a task's hooks, or returns undefined if it has none. `hasStarted` means that an earlier daemon has reported
   * the task's start, and so has run `post_start`.
   */
  static of(assignment: Assignment, hasStarted: boolean): TaskHooks | undefined {
    if (!hooksLabel.isIn(assignment.spec.ContainerSpec?.Labels)) return undefined
    const hooks = new TaskHooks(assignment)
    if (hasStarted) hooks.#postStart.skip()
    return hooks
  }

  /** Whether an engine command is under way. `pre_stop` is given up when its time is over. */
  isBusy(now: Instant): boolean {
    if (this.#busy?.by === this.#preStop && now >= (this.#stopBy ?? now)) {
      this.#preStop.fail("did not end within the stop grace period")
      this.#busy = undefined
    }
    return this.#busy !== undefined
  }

  /** Whether a `pre_start` step runs, or its start is under way. */
  get mayWrite(): boolean {
    return this.steps.isRunning || this.#busy?.op === "start"
  }

  get isIdle(): boolean {
    return this.#busy === undefined
  }

  nextWake(): Instant | undefined {
    return this.#busy?.by === this.#preStop ? this.#stopBy : undefined
  }

  /** Why a `pre_start` step or a `post_start` hook has failed, which fails the task. */
  get startFailure(): string | undefined {
    return this.#cleaned(this.steps.failure ?? this.#postStart.failure)
  }

  /** Why `pre_stop` failed. That is reported, but does not keep the container from being stopped. */
  get stopFailure(): string | undefined {
    return this.#cleaned(this.#preStop.failure)
  }

  beforeStart(context: StepContext): EngineCommand | undefined {
    return this.#send(this.steps, this.steps.next(context))
  }

  afterStart(containerId: string): EngineCommand | undefined {
    return this.#send(this.#postStart, this.#postStart.next(containerId))
  }

  beforeStop(now: Instant, containerId: string): EngineCommand | undefined {
    // An interrupted `post_start` may still run, and its reply could not be distinguished from that of `pre_stop`.
    if (!this.#postStart.hasSucceeded) return undefined
    this.#stopBy ??= now + Math.max(preStop_ms_min, stopGrace(this.#assignment.spec))
    return this.#send(this.#preStop, this.#preStop.next(containerId))
  }

  abortSteps(removes: boolean): EngineCommand | undefined {
    return this.#send(this.steps, this.steps.abort(this.#assignment, removes))
  }

  /** Stops waiting for a pull or for `post_start`, because the task will not start any more. */
  interrupt(): void {
    if (this.#busy?.op === "pull" || this.#busy?.by === this.#postStart) this.#busy = undefined
  }

  done(reply: EngineReply): void {
    const by = this.#take(reply.op)
    if (by instanceof InitSteps) by.done(reply)
    else if (reply.op === "hook") by?.exited(reply.exitCode, this.#endOf(reply.output))
  }

  /** Handles a failed engine command. Returns whether the command is to be repeated. */
  failed(op: EngineOp, error: string): boolean {
    const by = this.#take(op)
    if (by instanceof InitSteps) return by.failed(op, error)
    by?.fail(`failed: ${error}`)
    return false
  }

  #send(by: InitSteps | ExecHooks, command: EngineCommand | undefined): EngineCommand | undefined {
    if (command) this.#busy = { op: command.op, by }
    return command
  }

  #take(op: EngineOp): InitSteps | ExecHooks | undefined {
    if (this.#busy?.op !== op) return undefined
    const { by } = this.#busy
    this.#busy = undefined
    return by
  }

  /**
   * The end of a hook's output, without secrets. Secrets are removed before the cut, which could leave a part of one
   * that is no longer recognized.
   */
  #endOf(output: string): string {
    return output && withoutSecrets(output, this.#assignment).slice(-quotedOutput_max)
  }

  /** Removes secrets from a failure's text, because a hook may print a password. */
  #cleaned(text: string | undefined): string | undefined {
    return text && failureWithDetail("error", text, this.#assignment).Detail
  }
}
