// Runs the tests for one mutant after another, and loads the source only once. Requests come from tools/mutate/stryker-plugin.mjs,
// and they and their results have the fields of Stryker's interface for test runners.
import { on } from "node:events"
import { resolve } from "node:path"
import { BroadcastChannel } from "node:worker_threads"
import { type RunnerTask, TestRunner, vi } from "vitest"
import { startTests } from "vitest/internal/browser"

export interface MutantRun {
  readonly activeMutant: { readonly id: string }
  /** The IDs of the tests that reach it. */
  readonly testFilter?: ReadonlyArray<string>
  readonly hitLimit?: number
}

/** Stryker compiles all mutants into the source, which reads these. */
interface Switches {
  activeMutant?: string | undefined
  currentTestId?: string | undefined
  hitCount?: number
  hitLimit?: number | undefined
  readonly mutantCoverage: object
}

const switches: Switches = { mutantCoverage: { static: {}, perTest: {} } }
Object.assign(globalThis, { __stryker__: switches })

const paths: ReadonlyArray<string> = JSON.parse(process.env.DRYDOCK_MUTANT_TESTS ?? "[]")

/** The task, and all within it. */
const flatten = (task: RunnerTask): Array<RunnerTask> => [task, ...("tasks" in task ? task.tasks.flatMap(flatten) : [])]

const errorOf = ({ result }: RunnerTask): string | undefined => result?.errors?.[0]?.message

const duration = (tasks: ReadonlyArray<RunnerTask>): number =>
  tasks.reduce((sum, { result }) => sum + (result?.duration ?? 0), 0)

/** Code outside any test belongs to the whole file, which Stryker knows as one more test. */
const idOf = (task: RunnerTask): string => (task.type === "test" ? task.id : task.file.filepath)

export default class MutantRunner extends TestRunner {
  #phase: "new" | "loading" | "running" = "new"
  #hasFailed = false
  /** For each file, its tasks as they ran without a mutant. */
  readonly #tasks = new Map<string, ReadonlyArray<RunnerTask>>()
  #lastKiller: RunnerTask | undefined

  /** The first call is from vitest's own run, and never returns. */
  async onBeforeCollect(): Promise<void> {
    if (this.#phase !== "new") return
    this.#phase = "loading"
    // These would report each run to vitest's main thread.
    Object.assign(this, { onTaskUpdate: undefined, onCollected: undefined })
    for (const path of paths) this.#tasks.set(path, await this.#run(path, []))
    this.#phase = "running"

    const channel = new BroadcastChannel("mutants")
    channel.postMessage("ready")
    for await (const [{ data }] of on(channel, "message"))
      channel.postMessage(data === "dry run" ? await this.#dryRun() : await this.#mutantRun(data))
  }

  /** Vitest evaluates a set-up file again at each import. */
  override importFile(path: string): unknown {
    return super.importFile(path, "setup")
  }

  override onBeforeRunTask(task: RunnerTask): Promise<void> {
    if (this.#hasFailed) task.mode = "skip"
    if (task.mode === "run") switches.currentTestId = idOf(task)
    return super.onBeforeRunTask(task)
  }

  override onAfterRunTask(task: RunnerTask): void {
    this.#hasFailed ||= task.result?.state === "fail"
    switches.currentTestId = idOf(task.file)
    super.onAfterRunTask(task)
  }

  /** Runs these tests of a file, or all, until one fails. */
  async #run(path: string, only?: ReadonlyArray<RunnerTask>): Promise<ReadonlyArray<RunnerTask>> {
    const filepath = resolve(path)
    const testIds = only?.every(({ type }) => type === "test") ? only.map(idOf) : undefined
    this.#hasFailed = false
    switches.currentTestId = this.#phase === "running" ? filepath : undefined
    const files = await startTests([{ filepath, ...(testIds && { testIds }) }], this)
    vi.restoreAllMocks()
    return files.flatMap(flatten)
  }

  /** Finds out which tests reach which mutants. */
  async #dryRun(): Promise<object> {
    for (const path of paths) this.#tasks.set(path, await this.#run(path))
    const tasks = [...this.#tasks.values()].flat()
    const failed = tasks.find((task) => errorOf(task) !== undefined)
    if (failed) return { status: "error", errorMessage: `${failed.fullName}: ${errorOf(failed)}` }

    const tests = tasks
      .filter((task) => task.type === "test" || task === task.file)
      .map((task) => ({ id: idOf(task), name: task.fullName, status: 0, timeSpentMs: duration([task]) }))
    return { status: "complete", tests, mutantCoverage: switches.mutantCoverage }
  }

  async #mutantRun({ activeMutant, testFilter, hitLimit }: MutantRun): Promise<object> {
    for (const [path, tasks] of this.#batches(new Set(testFilter))) {
      Object.assign(switches, { activeMutant: activeMutant.id, hitCount: 0, hitLimit })
      const killer = (await this.#run(path, tasks)).find((task) => errorOf(task) !== undefined)
      switches.activeMutant = undefined
      if (killer === undefined) continue

      // An earlier mutant may have left a wrong value in a module, or the test may depend on one that was skipped.
      if ((await this.#run(path, [killer])).some((task) => errorOf(task) !== undefined))
        throw new Error(`"${killer.fullName}" also fails without the mutant`)
      this.#lastKiller = killer
      return { status: "killed", killedBy: [idOf(killer)], failureMessage: errorOf(killer) }
    }
    return { status: "survived" }
  }

  /** The tests with these IDs by file, cheapest first. Before them comes the last killer, because neighbours often share one. */
  #batches(ids: ReadonlySet<string>): ReadonlyArray<readonly [string, ReadonlyArray<RunnerTask>]> {
    const batches = [...this.#tasks]
      .map(([path, tasks]) => [path, tasks.filter((task) => ids.has(idOf(task)))] as const)
      .filter(([, tasks]) => tasks.length > 0)
      .sort(([, a], [, b]) => duration(a) - duration(b))
    const last = this.#lastKiller
    return last && ids.has(last.id) ? [[last.file.filepath, [last]], ...batches] : batches
  }
}
