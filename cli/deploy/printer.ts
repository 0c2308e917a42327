import type { DeployEvent, DeployListener, UploadProgress } from "../../client/deploy/events.ts"
import type { OnReleaseEvent } from "../../client/release/events.ts"
import type { Shipped } from "../../client/shipping/ship.ts"
import { adviceOf, linesOf } from "../../client/tasks/output.ts"
import { humanSize } from "../../core/go/units.ts"
import { LiveLines, type Output } from "../stack/live-lines.ts"
import { showEffects, showSteps } from "../stack/output.ts"
import { ProjectProgress } from "../stack/progress.ts"
import { releasePrinter } from "../stack/release-printer.ts"
import { BuildLog } from "./build-log.ts"
import { projectPlanLines } from "./plan.ts"
import { type Prompt, promptOn } from "./questions.ts"
import { waitLines } from "./waiting.ts"

export interface PrintOptions {
  /** Leaves out the progress. */
  readonly quiet?: boolean
  readonly dryRun?: boolean
  /** Does not shorten long lists. */
  readonly noTrunc?: boolean
}

/** Prints a deploy to a terminal or a log. In a terminal, it also asks the deploy's questions. */
export class DeployPrinter {
  /** The output for other text, so that no line of progress is drawn over it. */
  readonly output: Output
  readonly listener: DeployListener
  readonly #options: PrintOptions
  readonly #lines: LiveLines
  readonly #prompt: Prompt | undefined
  #buildLog: BuildLog | undefined
  #printRelease: OnReleaseEvent | undefined

  constructor(output: Output, options: PrintOptions = {}) {
    this.#options = options
    this.#lines = new LiveLines(output, options.quiet ?? false)
    this.output = this.#lines.cli
    this.#prompt = promptOn(this.output)
    this.listener = { onEvent: this.#print, ask: this.#prompt?.ask }
  }

  readonly #print: (event: DeployEvent) => void = (event) => {
    const { quiet, dryRun = false, noTrunc } = this.#options
    const { output } = this
    const lines = this.#lines
    switch (event.type) {
      case "notice":
        return output.err(event.text)
      case "questions-ended":
        return this.#prompt?.close()

      case "build-started":
        this.#buildLog = new BuildLog(lines, event.titles)
        return lines.startTicking()
      case "build-turn":
        return this.#buildLog?.turnTo(event.service)
      case "build-output":
        return this.#buildLog?.write(event.text)
      case "build-ended":
        lines.stopTicking()
        return this.#buildLog?.end(event.outcome)

      case "upload-started":
        return lines.startTicking()
      case "upload-progress":
        return lines.set(event.title, describeProgress(event.progress), "busy")
      case "upload-ended":
        return lines.stopTicking()
      case "image-shipped":
        if (event.uploads.length === 0) return lines.remove(event.title)
        return lines.set(event.title, describeUploads(event.uploads, dryRun), "done")
      case "path-shipped":
        return lines.remove(event.title)
      case "pull-started":
        lines.set(event.title, event.isForJob ? "pulling for its scheduled runs" : "looking for its volumes", "busy")
        return lines.startTicking()
      case "pull-ended":
        lines.stopTicking()
        return lines.remove(event.title)
      case "seeded":
        return output.out(event.report)

      case "planned":
        return output.out(
          linesOf(
            projectPlanLines(event.built, event.plan, {
              isComplete: dryRun,
              isFolded: !noTrunc,
              skipsChecks: event.skipsChecks,
              folders: event.folders ?? [],
            }),
          ),
        )
      case "steps":
        return showSteps(output, event.steps)
      case "committed": {
        const progress = quiet ? undefined : new ProjectProgress(lines, event.stack, event.release)
        this.#printRelease = releasePrinter(output, { stack: event.stack, progress })
        return
      }
      case "data-waits":
        return output.err(adviceOf(waitLines(event.waits, !noTrunc)))
      case "addresses":
        return output.out(
          linesOf([...new Set(event.addresses.map(({ service, text }) => `${service}: ${text}`))].sort()),
        )
      case "dry-run-ended":
        return showEffects(output, event.plan)
      default:
        return this.#printRelease?.(event)
    }
  }
}

const phases = { save: "reading", upload: "uploading", replicate: "copying to the other managers" }

function describeProgress({ phase, bytes, total }: UploadProgress): string {
  const bar = "=".repeat(Math.min(20, total > 0 ? (20 * bytes) / total : 0)).padEnd(20)
  const amount = total > 0 ? `[${bar}] ${humanSize(bytes, 3)} of ${humanSize(total, 3)}` : humanSize(bytes, 3)
  return `${phases[phase]} ${amount}`
}

function describeUploads(uploads: ReadonlyArray<Shipped>, dryRun: boolean): string {
  const bytes = uploads.reduce((sum, { bytesSent }) => sum + bytesSent, 0)
  if (bytes === 0 && uploads.every(({ isUnchanged }) => isUnchanged)) return "unchanged"
  return `${dryRun ? "would upload" : "uploaded"} ${humanSize(bytes, 3)}`
}
