import type { Task } from "../../client/types.ts"
import { descope } from "../../core/model/stack.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import type { ServiceCondition } from "../../scheduler/condition/condition.ts"
import type { Cli } from "../cli.ts"
import { type Display, terminalDisplay } from "../service/progress/display.ts"
import type { Line } from "../service/progress/line.ts"
import { drawn } from "../written.ts"
import { exitCodes } from "./exit-codes.ts"
import type { LineState, LiveLines } from "./live-lines.ts"
import { linesOf } from "./output.ts"

interface Watched {
  readonly name: string
  readonly judge: { readonly condition: ServiceCondition<Task> | undefined }
}

/** Shows how the services of a release get on. */
export interface Progress {
  /** `lines`: Docker's progress. `error`: why the service does not get further. */
  show(service: Watched, lines: ReadonlyArray<Line>, error?: string): void
  /** A verdict, or what the service waits for. */
  showText(service: Watched, text: string): void
  showCauses(causes: ReadonlyArray<string>): void
}

export const noProgress: Progress = { show() {}, showText() {}, showCauses() {} }

const isCount = ({ id }: Line): boolean => id === "overall progress" || id === "job progress"

/** In the words of `docker stack deploy`. */
export class StackProgress implements Progress {
  readonly #cli: Cli
  readonly #display: Display | undefined
  readonly #shown = new Map<string, string>()

  constructor(cli: Cli) {
    this.#cli = cli
    this.#display = cli.isTerminal ? terminalDisplay(cli.columns) : undefined
  }

  show(service: Watched, lines: ReadonlyArray<Line>, error?: string): void {
    // Docker begins with a count of 0, even if all tasks run.
    const count = lines.findLast(isCount)
    for (const line of lines) {
      if (line === count) this.showText(service, error === undefined ? line.text : `${line.text}: ${error}`)
      else if (line.id === "rollback") this.showText(service, line.text)
    }
  }

  showText({ name }: Watched, text: string): void {
    if (this.#shown.get(name) === text) return
    this.#shown.set(name, text)
    this.#cli.out(this.#display ? drawn(this.#display.show({ id: name, text })) : linesOf([`${name}: ${text}`]))
  }

  showCauses(causes: ReadonlyArray<string>): void {
    for (const text of causes)
      this.#cli.out(this.#display ? drawn(this.#display.show({ id: "", text })) : `${shownLine(text)}\n`)
  }
}

/** One live line for each service that changes. Any other gets one only if it is not well. */
export class ProjectProgress implements Progress {
  readonly #lines: LiveLines
  readonly #stack: string
  readonly #hidden: Set<string>

  constructor(lines: LiveLines, stack: string, { Steps }: Deployed) {
    this.#lines = lines
    this.#stack = stack
    this.#hidden = new Set(
      Steps.filter(({ Kind, Action }) => Kind === "service" && Action === "keep").map(({ Name }) => Name),
    )
  }

  show(service: Watched, _: ReadonlyArray<Line>, error?: string): void {
    const { condition } = service.judge
    if (condition === undefined) return
    const { state, running, completed, desired } = condition
    if (state !== "running" && state !== "completed") this.#hidden.delete(service.name)

    const count = `${running + completed} of ${desired} ready`
    const text = state === "working" ? `running, ${completed} of ${desired} completed` : count
    // A lack of room usually ends when an old task has stopped.
    if (error) this.#set(service, error, error.includes("insufficient resources") ? "busy" : "news")
    else if (state === "rolling-back") this.#set(service, "rolling back", "news")
    else
      this.#set(service, running === desired && state !== "working" ? `${count}, watching for crashes` : text, "busy")
  }

  showText(service: Watched, text: string): void {
    const [, code] = Object.entries(exitCodes).find(([verdict]) => verdict === text) ?? []
    const isRoutine = /^waiting for [^,]* to (start|be healthy|complete)$/.test(text)
    if (code !== 0) this.#hidden.delete(service.name)

    // Only the result line says "converged", since the release may still fail.
    if (code === 0) this.#set(service, text === "converged" ? describeRunning(service) : text, "done")
    else if (code !== undefined) this.#set(service, text, "failed")
    else this.#set(service, text, isRoutine ? "busy" : "news")
  }

  showCauses(causes: ReadonlyArray<string>): void {
    // The report of the failure has that sentence.
    this.#lines.cli.out(linesOf(causes.filter((cause) => !/^\S+ was rolled back /.test(cause))))
  }

  #set({ name }: Watched, text: string, state: LineState): void {
    if (!this.#hidden.has(name)) this.#lines.set(descope(this.#stack, name), text, state)
  }
}

function describeRunning({ judge }: Watched): string {
  const running = judge.condition?.running ?? 1
  return running === 1 ? "running" : `${running} tasks running`
}
