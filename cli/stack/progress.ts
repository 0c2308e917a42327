import type { Observation, WatchedService } from "../../client/release/events.ts"
import { type DeployVerdict, exitCodes } from "../../client/release/exit-codes.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { gapInReason } from "../../core/model/check.ts"
import { descope } from "../../core/model/stack.ts"
import { shownLine } from "../../core/shown-text.ts"
import { type ShownEvent, sentence } from "../../nodes/protocol/history.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import { Convergence } from "../service/progress/convergence.ts"
import { type Display, terminalDisplay } from "../service/progress/display.ts"
import { errorOf, type Line } from "../service/progress/line.ts"
import { drawn } from "../written.ts"
import type { LineState, LiveLines } from "./live-lines.ts"

/** Shows the progress of a release's services. */
export interface Progress {
  show(service: WatchedService, seen: Observation): void
  /** `isRoutine` means that the service waits for a dependency with which nothing is wrong. */
  showWait(service: WatchedService, text: string, isRoutine: boolean): void
  showVerdict(service: WatchedService, verdict: DeployVerdict): void
  showCauses(causes: ReadonlyArray<ShownEvent>): void
  showNote(text: string): void
  /** Prints lines about what holds the release up, on stderr. */
  showWaitCauses(report: string): void
}

/** Why a service makes no progress. */
const obstacleOf = ({ condition }: WatchedService, { tasks }: Observation): string | undefined =>
  condition?.reasons[0] && errorOf(tasks)

const isCount = ({ id }: Line): boolean => id === "overall progress" || id === "job progress"

/** Shows progress in the words of `docker stack deploy`. */
export class StackProgress implements Progress {
  readonly #cli: Cli
  #display: Display | undefined
  readonly #shown = new Map<string, string>()
  readonly #convergences = new Map<string, Convergence>()

  constructor(cli: Cli) {
    this.#cli = cli
    this.#display = cli.isTerminal ? terminalDisplay(cli.columns) : undefined
  }

  show(service: WatchedService, seen: Observation): void {
    const convergence = this.#convergences.get(service.name) ?? new Convergence(service.name)
    this.#convergences.set(service.name, convergence)
    const lines = [
      ...convergence.seeService(seen.service, seen.now).lines,
      ...convergence.seeTasks(seen.service, seen.tasks, seen.nodes, seen.now).lines,
    ]
    const error = obstacleOf(service, seen)

    // Show only the last count, because Docker's progress begins with a count of 0 even if all tasks run.
    const count = lines.findLast(isCount)
    for (const line of lines) {
      if (line === count) this.#showText(service, error === undefined ? line.text : `${line.text}: ${error}`)
      else if (line.id === "rollback") this.#showText(service, line.text)
    }
  }

  showWait(service: WatchedService, text: string): void {
    this.#showText(service, text)
  }

  showVerdict(service: WatchedService, verdict: DeployVerdict): void {
    this.#showText(service, resultOfCheck(service, verdict) ?? verdict)
  }

  #showText({ name }: WatchedService, text: string): void {
    if (this.#shown.get(name) === text) return
    this.#shown.set(name, text)
    this.#cli.out(this.#display ? drawn(this.#display.show({ id: name, text })) : linesOf([`${name}: ${text}`]))
  }

  showCauses(causes: ReadonlyArray<ShownEvent>): void {
    for (const cause of causes) this.showNote(sentence(cause))
  }

  showNote(text: string): void {
    this.#cli.out(this.#display ? drawn(this.#display.show({ id: "", text })) : `${shownLine(text)}\n`)
  }

  showWaitCauses(report: string): void {
    this.#cli.err(report)
    // The lines of progress start again below the report.
    this.#display &&= terminalDisplay(this.#cli.columns)
  }
}

/** Shows one live line for each service that changes. Other services get a line only if they are unhealthy. */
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

  show(service: WatchedService, seen: Observation): void {
    const { condition } = service
    if (condition === undefined) return
    const { state, running, completed, desired } = condition
    if (state !== "running" && state !== "completed") this.#hidden.delete(service.name)

    const count = `${running + completed} of ${desired} ready`
    const text = state === "working" ? `running, ${completed} of ${desired} completed` : count
    const error = obstacleOf(service, seen)
    // A lack of capacity counts as routine, because it usually ends when an old task has stopped. Only the error's text
    // shows it.
    if (error) this.#set(service, error, error.includes("insufficient resources") ? "busy" : "news")
    else if (state === "rolling-back") this.#set(service, "rolling back", "news")
    else
      this.#set(service, running === desired && state !== "working" ? `${count}, watching for crashes` : text, "busy")
  }

  showWait(service: WatchedService, text: string, isRoutine: boolean): void {
    this.#hidden.delete(service.name)
    this.#set(service, text, isRoutine ? "busy" : "news")
  }

  showVerdict(service: WatchedService, verdict: DeployVerdict): void {
    const isWell = exitCodes[verdict] === 0
    if (!isWell) this.#hidden.delete(service.name)
    // Only the result line says "converged", since the release may still fail.
    const text = verdict === "converged" ? describeRunning(service) : verdict
    this.#set(service, resultOfCheck(service, verdict) ?? text, isWell ? "done" : "failed")
  }

  showCauses(causes: ReadonlyArray<ShownEvent>): void {
    // A deploy is a cause only if it is a rollback, which the report of the failure names.
    const others = causes.filter(({ Kind }) => Kind !== "deploy")
    this.#lines.cli.out(linesOf(others.map((cause) => sentence(cause))))
  }

  showNote(text: string): void {
    this.#lines.cli.out(linesOf([text]))
  }

  showWaitCauses(report: string): void {
    this.#lines.cli.err(report)
  }

  #set({ name }: WatchedService, text: string, state: LineState): void {
    if (!this.#hidden.has(name)) this.#lines.set(descope(this.#stack, name), text, state)
  }
}

function describeRunning({ condition }: WatchedService): string {
  const running = condition?.running ?? 1
  return running === 1 ? "running" : `${running} tasks running`
}

/** The result of a check that has not failed: "passed", "not run", or "inconclusive" with the reason. */
function resultOfCheck({ isCheck, reason }: WatchedService, verdict: DeployVerdict): string | undefined {
  if (!isCheck || exitCodes[verdict] !== 0) return undefined
  const gap = gapInReason(reason)
  return gap ? `inconclusive: ${gap}` : reason
}
