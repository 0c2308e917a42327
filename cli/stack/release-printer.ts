import type { OnReleaseEvent, Undoing } from "../../client/release/events.ts"
import type { DeployVerdict } from "../../client/release/exit-codes.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { describeCopy } from "../../core/model/data/rollback-copy.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Output } from "./live-lines.ts"
import { rollbackLines } from "./plan/rollback.ts"
import type { Progress } from "./progress.ts"

interface Options {
  readonly stack: string
  /** Shows the progress of the services. Undefined with --quiet. */
  readonly progress: Progress | undefined
  /** Lines to print after the report of a service that has failed. */
  readonly hintsFor?: (service: string) => ReadonlyArray<string>
}

/** Prints the progress of a release: what went wrong on stderr, the rest on stdout. */
export function releasePrinter(cli: Output, { stack, progress, hintsFor }: Options): OnReleaseEvent {
  const printed = new Set<string>()
  return (event) => {
    switch (event.type) {
      case "service-progress":
        return progress?.show(event.service, event.seen)
      case "service-waits":
        return progress?.showWait(event.service, event.reason, event.isRoutine)
      case "service-verdict":
        return progress?.showVerdict(event.service, event.verdict)
      case "causes":
        return progress?.showCauses(event.causes)
      case "wait-causes":
        return progress?.showWaitCauses(event.report)
      case "pull-retried":
        return progress?.showNote(
          `The cluster keeps trying to pull the image of ${event.name}, in case it is still being pushed`,
        )
      case "service-failed":
        cli.err(event.report)
        if (hintsFor && !notJudged.includes(event.verdict)) cli.err(linesOf(hintsFor(event.name)))
        return
      case "undoing": {
        const news = describeUndoing(stack, event.undoing).filter((text) => !printed.has(text))
        for (const text of news) printed.add(text)
        return cli.out(news.join(""))
      }
      case "verdict":
        cli.out(
          linesOf([`stack ${stack}: ${event.verdict} (${event.converged} of ${event.services} services converged)`]),
        )
        if (unfinished.includes(event.verdict))
          cli.out(
            linesOf([`The deployment continues in the background. To follow it: drydock stack ps ${shellWord(stack)}`]),
          )
    }
  }
}

const notJudged: ReadonlyArray<DeployVerdict> = ["superseded", "unknown", "interrupted"]
const unfinished: ReadonlyArray<DeployVerdict> = ["interrupted", "timed out", "unknown"]

const describeUndoing = (stack: string, { restores, steps, copies, migration }: Undoing): ReadonlyArray<string> => [
  ...(restores ? [linesOf(rollbackLines(stack, { Steps: steps, Restores: restores }))] : []),
  ...copies.map((copy) => linesOf([describeCopy(copy)])),
  ...(migration ? [linesOf([`${migration.Name}: ${migration.Reason}`])] : []),
]
