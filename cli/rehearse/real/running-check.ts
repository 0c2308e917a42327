import * as api from "../../../client/api/index.ts"
import { CliError } from "../../../client/errors.ts"
import type { Service } from "../../../client/types.ts"
import { type Millis, seconds } from "../../../core/instant.ts"
import { type CheckKind, checkKindOf, checkTimeoutOf } from "../../../core/model/check.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { changeService } from "../../compose/deployed/lifecycle.ts"
import { type RunResult, runHealthCheck, runScript } from "./check-runs.ts"
import type { RealCluster } from "./cluster.ts"
import { Memory, type Recall } from "./memory.ts"
import type { Mode } from "./mode.ts"
import type { Run } from "./timeline.ts"

/** The pause between runs. A script's next container takes a while to start anyway. */
const pause_ms = { watching: seconds(1), script: 250 }

/** Runs one of the project's checks again and again. */
export class RunningCheck {
  readonly name: string
  readonly service: Service
  /** The plain runs, those without a mode. */
  readonly runs: Array<Run> = []
  readonly #cluster: RealCluster
  readonly #canMove: boolean
  readonly #kind: CheckKind
  readonly #memory: Memory | undefined
  #avoided: string | undefined
  #isStopped = false
  #isRecalling = false
  /** The last run in the queue, which the next one waits for. */
  #queue: Promise<unknown> = Promise.resolve()

  /** `canMove` means that no volume, network or constraint ties the check to a node. */
  constructor(cluster: RealCluster, name: string, service: Service, canMove: boolean) {
    this.#cluster = cluster
    this.name = name
    this.service = service
    this.#canMove = canMove
    this.#kind = checkKindOf(service.Spec) ?? "script"
    this.#memory = this.#kind === "script" ? new Memory(name, (mode) => this.#enqueue(mode)) : undefined
  }

  /** The latest failure among the check's last three runs, since only some requests may fail. */
  get lastFailure(): Run | undefined {
    return this.runs.slice(-3).findLast(({ verdict }) => verdict === "failed")
  }

  get isPassing(): boolean {
    return this.runs.at(-1)?.verdict === "passed" && this.lastFailure === undefined
  }

  get canRemember(): boolean {
    return this.#memory !== undefined
  }

  /** Runs the check repeatedly. Returns after `stop`. */
  async repeat(): Promise<void> {
    while (!this.#isStopped) {
      if (!this.#isRecalling) await this.#enqueue()
      await this.#cluster.cli.sleep(pause_ms[this.#kind])
    }
  }

  /** Whether the data that the check has written is still there. Undefined for a watching check. */
  async recall(): Promise<Recall | undefined> {
    this.#isRecalling = true
    try {
      return await this.#memory?.recall()
    } finally {
      this.#isRecalling = false
    }
  }

  /** Queues a run. Runs take turns, because each removes the job of the one before. */
  #enqueue(mode?: Mode): Promise<RunResult> {
    const result = this.#queue.then(() => this.#run(mode))
    this.#queue = result
    return result
  }

  async #run(mode: Mode | undefined): Promise<RunResult> {
    const { cli } = this.#cluster
    const startedAt = cli.now()
    const spec = this.#placed(this.service.Spec)
    // The duration of a plain run says nothing about a run with a mode, so that gets the check's own timeout.
    const timeout_ms = mode ? checkTimeoutOf(spec) : this.#timeout()
    const running =
      this.#kind === "script" ? runScript(this.#cluster, spec, timeout_ms, mode) : runHealthCheck(this.#cluster, spec)
    const result = await running.catch((error: unknown): RunResult => {
      if (error instanceof CliError) return { verdict: "not run", reason: error.message }
      throw error
    })
    if (mode === undefined) this.runs.push({ ...result, startedAt, endedAt: cli.now() })
    return result
  }

  stop(): void {
    this.#isStopped = true
  }

  /**
   * Keeps the check off a node that is about to fail, so that it sees the whole failure. It does nothing for a check
   * that cannot move.
   */
  async avoid(node: string): Promise<void> {
    if (!this.#canMove) return
    this.#avoided = node
    const { cli } = this.#cluster
    const { ID, JobStatus } = this.service
    if (JobStatus) return

    const filters = [
      ["service", ID],
      ["node", node],
      ["desired-state", "running"],
    ] as const
    if ((await api.listTasks(cli.engine, { filters })).length > 0)
      await changeService(cli, ID, (spec) => this.#placed(spec))
  }

  #placed(spec: ServiceSpec): ServiceSpec {
    if (this.#avoided === undefined) return spec
    const Placement = { ...spec.TaskTemplate.Placement, Constraints: [`node.hostname!=${this.#avoided}`] }
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } }
  }

  /**
   * The timeout of a plain run: four times the first passing run, and at least 30 seconds. Until one has passed, it is
   * the check's own timeout. It is short because a script may wait for ever for a killed node, while the next run would
   * pass.
   */
  #timeout(): Millis {
    const first = this.runs.find(({ verdict }) => verdict === "passed")
    return first ? Math.max(seconds(30), 4 * (first.endedAt - first.startedAt)) : checkTimeoutOf(this.service.Spec)
  }
}
