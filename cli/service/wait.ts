import * as api from "../../client/api/index.ts"
import { CliError, ifAnswered } from "../../client/errors.ts"
import { poll, reportLoss, withQuickReads } from "../../client/poll.ts"
import { CauseFeed } from "../../client/release/causes.ts"
import { WaitCauses } from "../../client/release/wait-causes.ts"
import type { Service, Task } from "../../client/types.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import { sentence } from "../../nodes/protocol/history.ts"
import type { Cli } from "../cli.ts"
import { drawn } from "../written.ts"
import { Convergence, type ProgressUpdate } from "./progress/convergence.ts"
import { type Display, plainDisplay, terminalDisplay } from "./progress/display.ts"

/** Shows a service's progress until it has converged. SIGINT stops waiting; the cluster continues. */
export async function waitOnService(cli: Cli, name: string, quiet = false): Promise<void> {
  const convergence = new Convergence(name)
  const newDisplay = (): Display => (cli.isTerminal ? terminalDisplay(cli.columns) : plainDisplay)
  let display = newDisplay()
  const isOver = (step: ProgressUpdate): boolean => {
    if (!quiet) for (const line of step.lines) cli.out(drawn(display.show(line)))
    if (step.outcome?.error !== undefined) throw new CliError(step.outcome.error)
    return step.outcome !== undefined
  }
  const causes = new CauseFeed(cli.engine)
  const report = async (service: Service, tasks: ReadonlyArray<Task>): Promise<void> => {
    for (const cause of quiet ? [] : await causes.read(service, tasks)) {
      const text = sentence(cause)
      // On a terminal, the progress lines start again below the cause. Elsewhere it goes to stderr, so that stdout
      // stays the same as docker's.
      if (cli.isTerminal) cli.out(drawn(display.show({ id: "", text })))
      else cli.err(`${shownLine(text)}\n`)
    }
  }
  const notePlaceholders = async ({ ID }: Service): Promise<void> => {
    if (quiet) return
    const { readPlaceholders } = await import("../../client/release/simulation-notes.ts")
    for (const { What } of (await ifAnswered(readPlaceholders(cli, [ID]))) ?? []) cli.err(`${shownLine(What)}\n`)
  }
  let isInterrupted = false
  const forget = cli.onInterrupt(() => {
    isInterrupted = true
  })
  const { engine } = withQuickReads(cli)
  const waitCauses = new WaitCauses({ engine, now: () => cli.now() }, name)
  const look = async (): Promise<Service | "interrupted" | undefined> => {
    if (isInterrupted) return "interrupted"
    const service = await api.inspectService(engine, name, { query: { insertDefaults: false } })
    const update = convergence.seeService(service, cli.now())
    if (update.outcome) await report(service, [])
    if (isOver(update)) return service
    const tasks = await api.listTasks(engine, {
      filters: [
        ["_up-to-date", "true"],
        ["service", service.ID],
      ],
    })
    await report(service, tasks)
    const nodes = await api.listNodes(engine)
    if (isOver(convergence.seeTasks(service, tasks, nodes, cli.now()))) return service

    const obstacles = quiet ? "" : await waitCauses.read()
    cli.err(obstacles)
    // The progress lines start again below the obstacles.
    if (obstacles !== "") display = newDisplay()
    return undefined
  }

  const end = await poll(cli, look, { onLost: reportLoss(cli) }).finally(forget)
  if (end !== "interrupted") await notePlaceholders(end)
  else if (!convergence.converged && !quiet) cli.out(notifyRemoved(name))
}

const notifyRemoved = (name: string): string =>
  `Operation continuing in background.\nUse \`drydock service ps ${shellWord(name)}\` to check progress.\n`
