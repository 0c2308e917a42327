import * as Result from "effect/Result"
import { atLeast } from "../../core/api-version.ts"
import { serviceWithIds } from "../../core/model/reference-ids.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { noLogin } from "../../core/registry-auth.ts"
import { shellWord } from "../../core/shell-word.ts"
import { rotateHint } from "../../nodes/manager/stacks/plan-files.ts"
import { withForcedUpdates } from "../../nodes/manager/stacks/plan-services.ts"
import type { ClusterState } from "../../nodes/manager/stacks/state.ts"
import { type FileStep, failedTo, type ServiceStep, type Step, shownStep } from "../../nodes/manager/stacks/steps.ts"
import { changesStack, type FileKind } from "../../nodes/protocol/release.ts"
import { specDigest } from "../../scheduler/spec-diff.ts"
import * as api from "../api/index.ts"
import { at } from "../engine-client.ts"
import { CliError, isImmutable, isOutOfSequence } from "../errors.ts"
import { poll } from "../poll.ts"
import { specWarnings } from "../registry/distribution.ts"
import { AwaitedNodes } from "../tasks/awaited-nodes.ts"
import { linesOf } from "../tasks/output.ts"
import { unfinishedTasks } from "../tasks/task-states.ts"
import type { Service } from "../types.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import type { OnSteps } from "./events.ts"
import { type Logins, loginHeader } from "./images.ts"

export interface SenderOptions extends Pick<ClusterState, "files"> {
  readonly stack: string
  /** The services as they were when the plan was made. */
  readonly services: ReadonlyArray<Service>
  readonly logins: Logins
  /** The command's deadline. Absent in a dry run, whose requests are only recorded. */
  readonly deadline?: Deadline
  /** Whether any step changes the stack. */
  readonly isChange?: boolean
  readonly onSteps?: OnSteps | undefined
}

export function failureOf(step: Step, error: CliError): string {
  const hint = isImmutable(error) ? `\n  hint: ${rotateHint}` : ""
  return `${failedTo(step)}: ${error.message}${hint}`
}

const isAtRest = ({ UpdateStatus, JobStatus }: Service): boolean =>
  !JobStatus && (UpdateStatus?.State ?? "completed").endsWith("completed")

const attempts_max = 5

/** Sends the steps of a plan as requests of the Engine API. */
export class StepSender {
  readonly #caller: ReleaseCaller
  readonly #options: SenderOptions
  /** IDs of the secrets and configs that were created, by kind and name. */
  readonly #created = new Map<string, string>()
  #hasChanged = false

  constructor(caller: ReleaseCaller, options: SenderOptions) {
    this.#caller = caller
    this.#options = options
  }

  get hasChanged(): boolean {
    return this.#hasChanged
  }

  /**
   * Throws if a secret no longer has its file's content. Secrets cannot be read, so this sends an update that changes
   * nothing.
   */
  async checkSecrets(steps: ReadonlyArray<Step>): Promise<void> {
    for (const step of steps) {
      if (step.Kind !== "secret" || step.Action === "create" || step.Action === "remove") continue
      const { Labels = {} } = this.#options.files.secret.find(({ ID }) => ID === step.ID)?.Spec ?? {}
      await this.#putFile({ ...step, Action: "update", Spec: { ...step.Spec, Labels } }).catch((error: unknown) => {
        throw error instanceof CliError ? new CliError(failureOf(step, error)) : error
      })
    }
  }

  /** Sends one step. For a step about a service, returns the service as it is afterwards. */
  async send(step: Step): Promise<Service | undefined> {
    const { engine } = this.#caller
    if (step.Kind === "service" && step.Action !== "remove") return this.#putService(step)
    this.#announce(step)
    if (step.Action === "remove") await engine.delete(at(`${step.Kind}s`, step.ID))
    else if (step.Kind === "network") {
      // From API version 1.44 on, engines themselves refuse a second network with the same name.
      const check = !atLeast(engine.apiVersion ?? "1.44", "1.44") && { CheckDuplicate: true }
      const { Warning } = await api.createNetwork(engine, { body: { ...step.Spec, ...check } })
      if (Warning) this.#caller.err(`WARNING: ${Warning}\n`)
    } else await this.#putFile(step)
    this.#hasChanged ||= changesStack(step)
    return undefined
  }

  #announce(step: Step): void {
    this.#options.onSteps?.([shownStep(step)])
  }

  async #putFile(step: FileStep): Promise<void> {
    const { engine } = this.#caller
    const { Kind, Name, Spec: body } = step
    if (step.Action === "create")
      this.#created.set(`${Kind} ${Name}`, (await api.createData(engine, Kind, { body })).ID)
    else if (step.Action === "update") {
      const { Version } = await api.inspectData(engine, Kind, step.ID)
      await engine.post(at(`${Kind}s`, step.ID, "/update"), { query: { version: Version.Index }, body })
    }
  }

  async #putService(step: ServiceStep): Promise<Service | undefined> {
    const { services, logins, deadline } = this.#options
    const present = services.find(({ Spec }) => Spec.Name === step.Name)
    if (present && step.Action === "retry" && !present.JobStatus) {
      const reason = "resuming its update here would forget the spec that a rollback returns to"
      this.#caller.err(
        linesOf([`${step.Name} stays paused: ${reason}. To resume it: drydock service update ${shellWord(step.Name)}`]),
      )
      return present
    }
    this.#announce(step)
    if (present && step.Action === "keep" && !this.#renewsLogin(present)) {
      // As in docker, an unchanged service is updated too, so that its rollback does not undo an earlier deploy.
      if (this.#options.isChange && isAtRest(present)) await this.#update(present, this.#withIds(step.Spec), {})
      return present
    }
    const spec = this.#withIds(step.Spec)
    const headers = loginHeader(logins, step.Name)
    if (step.Action === "replace") await this.#removeFirst(step.ID)
    const answer =
      present && step.Action !== "replace"
        ? { ID: present.ID, ...(await this.#update(present, spec, headers)) }
        : await api.createService(this.#caller.engine, { body: spec, headers })
    this.#hasChanged = true
    this.#caller.err(linesOf(specWarnings(this.#caller, spec, answer)))
    return deadline && api.inspectService(this.#caller.engine, answer.ID)
  }

  /**
   * Whether to update a service only to renew its login, which cannot be read. An update forgets the previous spec and
   * runs a job again, so this is false for jobs and while an update is under way.
   */
  #renewsLogin(service: Service): boolean {
    return (this.#options.logins[service.Spec.Name] ?? noLogin) !== noLogin && isAtRest(service)
  }

  #withIds(spec: ServiceSpec): ServiceSpec {
    const { files, stack } = this.#options
    const idOf = (kind: FileKind) => (name: string) =>
      this.#created.get(`${kind} ${name}`) ?? files[kind].find(({ Spec }) => Spec.Name === name)?.ID
    return Result.getOrThrow(serviceWithIds(spec, stack, { secret: idOf("secret"), config: idOf("config") }))
  }

  /** Removes a service and waits for its tasks, which must not run beside those of the service that replaces it. */
  async #removeFirst(id: string): Promise<void> {
    const { deadline, stack } = this.#options
    await this.#caller.engine.delete(at("services", id))
    this.#hasChanged = true
    if (deadline === undefined) return
    const nodes = new AwaitedNodes(this.#caller)
    const haveStopped = async (): Promise<true | undefined> => {
      const tasks = (await unfinishedTasks(this.#caller, stack)).filter(({ ServiceID }) => ServiceID === id)
      await nodes.explain(() => nodes.of(tasks))
      return tasks.length === 0 || undefined
    }
    if (!(await poll(this.#caller, haveStopped, { limit: deadline })))
      throw new CliError("it was removed, and its tasks have not stopped yet")
  }

  /**
   * Updates a service, and retries on a newer version, because managers write to a service too as its update proceeds.
   * Only a change of its spec outdates the plan.
   */
  async #update(planned: Service, spec: ServiceSpec, headers: Readonly<Record<string, string>>) {
    const { engine } = this.#caller
    let service = planned
    for (let attempt = 1; ; attempt++) {
      try {
        const body = withForcedUpdates(spec, service.Spec)
        return await api.updateService(engine, service.ID, { query: { version: service.Version.Index }, body, headers })
      } catch (error) {
        if (!isOutOfSequence(error) || attempt === attempts_max) throw error
        service = await api.inspectService(engine, planned.ID)
        if (specDigest(service.Spec) !== specDigest(planned.Spec)) throw error
      }
    }
  }
}
