// Runs the tests for one mutant after another, and loads the source only once. Requests come from tools/mutate/stryker-plugin.mjs,
// and they and their results have the fields of Stryker's interface for test runners.

import { on } from "node:events"
import { readFileSync, writeFileSync } from "node:fs"
import { resolve } from "node:path"
import { BroadcastChannel } from "node:worker_threads"
import { type RunnerTask, TestRunner, vi } from "vitest"
import { startTests } from "vitest/internal/browser"

export interface MutantRun {
  readonly activeMutant: { readonly id: string }
  /** The IDs of the tests that reach it. */
  readonly testFilter?: ReadonlyArray<string>
}

/** How often each mutant was reached, by its ID. */
type Hits = Readonly<Record<string, number>>

/** What each test needs without a mutant, by its ID. */
type Costs = Readonly<Record<string, { readonly duration_ms: number; readonly hits?: Hits }>>

/** In Stryker's copy. Only the first worker makes the dry run, and the others need its results too. */
const costsFile = "test-costs.json"

/** A mutant that a test reaches so many times as often as before is in an endless loop. Stryker has the same factor. */
const hits_factor = 100
const hitLimit_min = 1_000

/** Stryker compiles all mutants into the source, which reads these. */
interface Switches {
  activeMutant?: string | undefined
  currentTestId?: string | undefined
  hitCount?: number
  hitLimit?: number | undefined
  readonly mutantCoverage: { readonly static: Hits; readonly perTest: Readonly<Record<string, Hits>> }
}

const switches: Switches = { mutantCoverage: { static: {}, perTest: {} } }
Object.assign(globalThis, { __stryker__: switches })

const paths: ReadonlyArray<string> = JSON.parse(process.env.DRYDOCK_MUTANT_TESTS ?? "[]")

/** The task, and all within it. */
const flatten = (task: RunnerTask): Array<RunnerTask> => [task, ...("tasks" in task ? task.tasks.flatMap(flatten) : [])]

const errorOf = ({ result }: RunnerTask): string | undefined => result?.errors?.[0]?.message

type Batch = readonly [path: string, tests: ReadonlyArray<RunnerTask>]

/** Code outside any test belongs to the whole file, which Stryker knows as one more test. */
const idOf = (task: RunnerTask): string => (task.type === "test" ? task.id : task.file.filepath)

export default class MutantRunner extends TestRunner {
  #phase: "new" | "loading" | "running" = "new"
  #hasFailed = false
  /** By file. */
  readonly #tasks = new Map<string, ReadonlyArray<RunnerTask>>()
  #costs: Costs | undefined
  /** The IDs of the tests that have killed a mutant. */
  readonly #killers = new Set<string>()
  #lastKiller: string | undefined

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
    if (task.mode === "run") this.#enter(idOf(task))
    return super.onBeforeRunTask(task)
  }

  override onAfterRunTask(task: RunnerTask): void {
    this.#hasFailed ||= task.result?.state === "fail"
    this.#enter(idOf(task.file))
    super.onAfterRunTask(task)
  }

  #enter(testId: string): void {
    const hits = this.#costs?.[testId]?.hits?.[switches.activeMutant ?? ""] ?? 0
    switches.currentTestId = testId
    switches.hitCount = 0
    switches.hitLimit = Math.max(hitLimit_min, hits_factor * hits)
  }

  /** Runs these tests of a file, or all, until one fails. */
  async #run(path: string, only?: ReadonlyArray<RunnerTask>): Promise<ReadonlyArray<RunnerTask>> {
    const filepath = resolve(path)
    const testIds = only?.every(({ type }) => type === "test") ? only.map(idOf) : undefined
    this.#hasFailed = false
    if (this.#phase === "running") this.#enter(filepath)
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
      .map((task) => ({ id: idOf(task), name: task.fullName, status: 0, timeSpentMs: task.result?.duration ?? 0 }))
    const { perTest } = switches.mutantCoverage
    const costs = tests.map(({ id, timeSpentMs }) => [id, { duration_ms: timeSpentMs, hits: perTest[id] }])
    writeFileSync(costsFile, JSON.stringify(Object.fromEntries(costs)))
    return { status: "complete", tests, mutantCoverage: switches.mutantCoverage }
  }

  async #mutantRun({ activeMutant, testFilter = [] }: MutantRun): Promise<object> {
    this.#costs ??= JSON.parse(readFileSync(costsFile, "utf8"))
    for (const [path, tasks] of this.#batches(testFilter)) {
      switches.activeMutant = activeMutant.id
      const killer = (await this.#run(path, tasks)).find((task) => errorOf(task) !== undefined)
      switches.activeMutant = undefined
      if (killer === undefined) continue

      // An earlier mutant may have left a wrong value in a module, or the test may depend on one that was skipped.
      if ((await this.#run(path, [killer])).some((task) => errorOf(task) !== undefined))
        throw new Error(`"${killer.fullName}" also fails without the mutant`)
      this.#lastKiller = idOf(killer)
      this.#killers.add(this.#lastKiller)
      return { status: "killed", killedBy: [idOf(killer)], failureMessage: errorOf(killer) }
    }
    return { status: "survived" }
  }

  /** Mutants often share their killer, above all neighbours. */
  #batches(ids: ReadonlyArray<string>): ReadonlyArray<Batch> {
    const last = ids.filter((id) => id === this.#lastKiller)
    const earlier = ids.filter((id) => id !== this.#lastKiller && this.#killers.has(id))
    const others = ids.filter((id) => !this.#killers.has(id))
    return [last, earlier, others].flatMap((part) => this.#cheapestFirst(new Set(part)))
  }

  #cheapestFirst(ids: ReadonlySet<string>): ReadonlyArray<Batch> {
    const costOf = ([, tests]: Batch): number =>
      tests.reduce((sum, test) => sum + (this.#costs?.[idOf(test)]?.duration_ms ?? 0), 0)
    return [...this.#tasks]
      .map(([path, tasks]): Batch => [path, tasks.filter((task) => ids.has(idOf(task)))])
      .filter(([, tests]) => tests.length > 0)
      .sort((a, b) => costOf(a) - costOf(b))
  }
}
