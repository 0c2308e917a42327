import { logLinesRead_max, type Quote, quoteOf } from "../../nodes/diagnosis/log-lines.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError, isNotFound } from "../errors.ts"

/** The task's node may be down. */
const timeout_ms = 10_000

/** The header of a log frame: stream, three zeros and length. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: that is what frames begin with
const withoutFrames = (body: string): string => body.replace(/[\0-\x02]\0\0\0[\s\S]{4}/g, "")

/** Undefined if the task's log cannot be read, or may contain secrets. */
export async function quoteLog(engine: Engine, taskId: string): Promise<Quote | undefined> {
  const signal = AbortSignal.timeout(timeout_ms)
  try {
    return await api.getLastLines(engine, taskId, { signal }).then(
      // Managers of 0.7.0 send only the lines.
      (quote) => (quote.Line === undefined ? quoteOf(quote.Lines.join("\n"), { spec: {} }) : quote),
      (error: unknown) => (isNotFound(error) ? readHere(engine, taskId, signal) : Promise.reject(error)),
    )
  } catch (error) {
    if (error instanceof CliError || signal.aborted) return undefined
    throw error
  }
}

/** For Docker's swarm, and for managers before 0.7.0. A client cannot read secrets, so it could not remove them. */
async function readHere(engine: Engine, taskId: string, signal: AbortSignal): Promise<Quote | undefined> {
  const [task] = await api.listTasks(engine, { filters: [["id", taskId]], signal })
  if (task === undefined || task.Spec.ContainerSpec?.Secrets?.length) return undefined
  const query = { stdout: 1, stderr: 1, tail: logLinesRead_max }
  const body = await api.getUnknown(engine, at("tasks", taskId, "/logs"), { query, signal })
  return quoteOf(withoutFrames(body === undefined ? "" : String(body)), { spec: task.Spec })
}

/** Problems whose logs a screen reads. More do not fit on it. */
const problems_max = 10

/** How long a new problem may hold up a frame, so that it appears together with its line. */
const wait_ms = 1_500

/** Attempts to read one task's log. A busy node may not answer in time, and an engine may not have the last lines yet. */
const attempts_max = 5

interface Reading {
  readonly task: string
  readonly attempt: number
  state: "pending" | "failed" | "done"
  line: string | undefined
}

/** Adds last lines to the problems of a cluster that is polled. A task's log is read once, unless no line comes. */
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
      const attempt = before?.task === task ? before.attempt + 1 : 1
      const isRetry = before?.state === "failed" && attempt <= attempts_max
      if (before?.state === "pending" || (before?.task === task && !isRetry)) continue
      // In a crash loop, the line of the task before stays until the next has arrived.
      const reading: Reading = { task, attempt, state: "pending", line: before?.line }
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
    const quote = await quoteLog(this.#engine, reading.task).catch(() => undefined)
    if (quote) reading.line = quote.Line
    reading.state = quote?.Line === undefined ? "failed" : "done"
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
