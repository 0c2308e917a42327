import * as Result from "effect/Result"
import type { InitStep } from "../../../core/model/labels/values/hooks.ts"
import { initStepSpec } from "../../../core/model/labels/values/init-step.ts"
import { loginFor } from "../../../core/model/logins.ts"
import { useOf } from "../../../core/model/mounts.ts"
import {
  type ContainerRequest,
  type EngineCommand,
  type EngineOp,
  type EngineReply,
  isNoSuchContainer,
} from "../../engine/engine.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import { containerRequest, initStepLabel, stopGrace, taskNameLabel } from "../container-request.ts"
import type { TemplateNode } from "../template/context.ts"

/** The task for which the steps run. Its container is created, and not started yet. */
export interface StepContext {
  readonly assignment: Assignment
  readonly node: TemplateNode
  readonly containerId: string
}

/** Runs the `pre_start` steps of one task, each in its own container, one after the other, until one fails. */
export class InitSteps {
  readonly #steps: ReadonlyArray<InitStep>
  #index = 0
  #isPulled = false
  #container: { readonly id: string; readonly state: "created" | "running" | "exited" } | undefined
  #failure: string | undefined

  constructor(steps: ReadonlyArray<InitStep> = []) {
    this.#steps = steps
  }

  get isEmpty(): boolean {
    return this.#steps.length === 0
  }

  get failure(): string | undefined {
    return this.#failure
  }

  get hasSucceeded(): boolean {
    return this.#index === this.#steps.length
  }

  get containerId(): string | undefined {
    return this.#container?.id
  }

  /** The container of the step that failed. It is kept as long as its task, and provides the task's log. */
  get failedContainerId(): string | undefined {
    return this.#failure !== undefined && this.#container?.state === "exited" ? this.#container.id : undefined
  }

  get isRunning(): boolean {
    return this.#container?.state === "running"
  }

  /** Whether the next command starts a step. */
  get isAboutToStart(): boolean {
    return this.#failure === undefined && this.#container?.state === "created"
  }

  /** The next command; undefined while a step runs, and at the end. */
  next(context: StepContext): EngineCommand | undefined {
    const step = this.#steps[this.#index]
    if (step === undefined || this.#failure !== undefined) return undefined
    if (this.#container !== undefined) {
      const { id: containerId, state } = this.#container
      return state === "running" ? undefined : { op: state === "created" ? "start" : "remove", containerId }
    }
    if (step.Image !== undefined && !this.#isPulled) {
      const auth = loginFor(context.assignment.spec, step.Image)
      return { op: "pull", image: step.Image, ...(auth && { auth }) }
    }
    const request = stepRequest(context, step, this.#index + 1)
    if (Result.isSuccess(request)) return { op: "create", container: request.success }
    this.#fail(`failed: ${request.failure}`)
    return undefined
  }

  /**
   * The command that stops a running step. With `removes`, the next call returns the command that removes its
   * container.
   */
  abort({ spec }: Assignment, removes: boolean): EngineCommand | undefined {
    const containerId = this.#container?.id
    if (containerId === undefined) return undefined
    if (this.isRunning) return { op: "stop", containerId, grace_ms: stopGrace(spec) }
    return removes ? { op: "remove", containerId } : undefined
  }

  done(reply: EngineReply): void {
    if (reply.op === "pull") this.#isPulled = true
    else if (reply.op === "create") this.#container = { id: reply.containerId, state: "created" }
    else if (reply.op === "start") this.#setState("running")
    else if (reply.op === "stop") this.#setState("exited")
    else if (reply.op === "remove") this.#advance()
  }

  /** Handles a failed engine command. Returns whether the command is to be repeated. */
  failed(op: EngineOp, error: string): boolean {
    // A failed pull does not fail the step, because the engine may have the image already.
    if (op === "pull") this.#isPulled = true
    else if (op === "create" || op === "start") this.#fail(`failed: ${error}`)
    else if (isNoSuchContainer(error)) this.#advance()
    else return true
    return false
  }

  exited(exitCode: number): void {
    this.#setState("exited")
    if (exitCode !== 0) this.#fail(`exited with code ${exitCode}`)
  }

  #advance(): void {
    this.#container = undefined
    this.#isPulled = false
    if (this.#failure === undefined) this.#index++
  }

  #setState(state: "running" | "exited"): void {
    if (this.#container) this.#container = { id: this.#container.id, state }
  }

  #fail(how: string): void {
    this.#failure ??= `pre_start step ${this.#index + 1} ${how}`
  }
}

/**
 * The request that creates a step's container. A step has its task's addresses, which the task's own container takes
 * only when it starts. It has no network names or ports.
 */
function stepRequest(context: StepContext, step: InitStep, number: number): Result.Result<ContainerRequest, string> {
  const { ports: _, ...assignment } = context.assignment
  const { ContainerSpec, ...rest } = initStepSpec(assignment.spec, step)
  // Only tmpfs mounts are copied. All others, including anonymous volumes, come from the task's container.
  const Mounts = (ContainerSpec?.Mounts ?? []).filter((mount) => useOf(mount).kind === "tmpfs")
  const spec = { ...rest, ContainerSpec: { ...ContainerSpec, Mounts } }
  return Result.map(containerRequest({ ...assignment, spec }, context.node), (request) => {
    const name = `${request.name}.pre_start.${number}`
    return {
      ...request,
      name,
      labels: { ...request.labels, [taskNameLabel]: name, [initStepLabel]: String(number) },
      ...(request.networks && { networks: request.networks.map((network) => ({ ...network, aliases: [] })) }),
      volumesFrom: context.containerId,
    }
  })
}
