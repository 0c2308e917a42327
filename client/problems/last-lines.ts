import { lastLinesOf, logLinesRead_max, tellingLine } from "../../nodes/diagnosis/log-lines.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError, isNotFound } from "../errors.ts"

/** The task's node may be down. */
const timeout_ms = 10_000

/** The header of a log frame: stream, three zeros and length. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: that is what frames begin with
const withoutFrames = (body: string): string => body.replace(/[\0-\x02]\0\0\0[\s\S]{4}/g, "")

/** The end of a task's log, without passwords. Undefined if it cannot be read, or may contain secrets. */
export async function lastLogLines(engine: Engine, taskId: string): Promise<ReadonlyArray<string> | undefined> {
  const signal = AbortSignal.timeout(timeout_ms)
  try {
    return await api.getLastLines(engine, taskId, { signal }).then(
      ({ Lines }) => Lines,
      (error: unknown) => (isNotFound(error) ? readHere(engine, taskId, signal) : Promise.reject(error)),
    )
  } catch (error) {
    if (error instanceof CliError || signal.aborted) return undefined
    throw error
  }
}

/** For Docker's swarm, and for managers before 0.7.0. A client cannot read secrets, so it could not remove them. */
async function readHere(
  engine: Engine,
  taskId: string,
  signal: AbortSignal,
): Promise<ReadonlyArray<string> | undefined> {
  const [task] = await api.listTasks(engine, { filters: [["id", taskId]], signal })
  if (task === undefined || task.Spec.ContainerSpec?.Secrets?.length) return undefined
  const query = { stdout: 1, stderr: 1, tail: logLinesRead_max }
  const body = await api.getUnknown(engine, at("tasks", taskId, "/logs"), { query, signal })
  return lastLinesOf(withoutFrames(body === undefined ? "" : String(body)), { spec: task.Spec })
}

export const lastLogLine = async (engine: Engine, taskId: string): Promise<string | undefined> =>
  tellingLine((await lastLogLines(engine, taskId)) ?? [])

/** Problems whose logs a screen reads. More do not fit on it. */
const problems_max = 10

/** How long a new problem may hold up a frame, so that it appears together with its line. */
const wait_ms = 1_500

interface Reading {
  readonly task: string
  isDone: boolean
  line: string | undefined
}

/** Adds last lines to the problems of a cluster that is polled. Each task's log is read once. */
export class LastLines {
  readonly #engine: Engine
  /** By the ID of the problem. */
  #readings = new Map<string, Reading>()

  constructor(engine: Engine) {
    this.#engine = engine
  }

  /** `mayRead` is false without a quorum, when no log can be read. */
  async addTo(problems: ReadonlyArray<Problem>, mayRead: boolean): Promise<ReadonlyArray<Problem>> {
    const wanted = problems.filter(({ CrashedTask }) => CrashedTask !== undefined).slice(0, problems_max)
    this.#readings = new Map([...this.#readings].filter(([id]) => wanted.some(({ ID }) => ID === id)))

    const first: Array<Promise<void>> = []
    for (const { ID, CrashedTask: task = "" } of mayRead ? wanted : []) {
      const before = this.#readings.get(ID)
      if (before && (before.task === task || !before.isDone)) continue
      // In a crash loop, the line of the task before stays until the next has arrived.
      const reading = { task, isDone: false, line: before?.line }
      this.#readings.set(ID, reading)
      const done = this.#read(reading)
      if (before === undefined) first.push(done)
    }
    if (first.length > 0) await atMost(wait_ms, Promise.all(first))

    return problems.map((problem) => {
      const LastLine = this.#readings.get(problem.ID)?.line
      return LastLine === undefined ? problem : { ...problem, LastLine }
    })
  }

  async #read(reading: Reading): Promise<void> {
    // Nobody may be waiting any more, and a screen without the line is better than none.
    reading.line = await lastLogLine(this.#engine, reading.task).catch(() => undefined)
    reading.isDone = true
  }
}

function atMost(span_ms: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, span_ms)
    void work.then(() => {
      clearTimeout(timer)
      resolve()
    })
  })
}
