import * as api from "../../client/api/index.ts"
import { CliError, ifAnswered, isTemporary } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { poll } from "../../client/poll.ts"
import { readProblems } from "../../client/problems/read.ts"
import { Deadline } from "../../client/release/deadline.ts"
import { exitCodes } from "../../client/release/exit-codes.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { isNoManager } from "../../client/tasks/find-target.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { type Problem, problemLines } from "../../nodes/protocol/problem.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { NotConverged } from "../../scheduler/condition/rest.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { fetchStatus } from "../watch/fetch.ts"
import { lastReleaseOf, notConvergedIn, servicesOf, unconfirmedIn } from "./not-converged.ts"
import { releaseFlags, timeoutOf } from "./release-flags.ts"

const poll_ms = 500

export const command = define({
  usage: "[OPTIONS] STACK",
  arity: exactly(1),
  flags: { quiet: releaseFlags.quiet, timeout: releaseFlags.timeout },
  examples: [
    ["drydock stack wait shop", "Wait until all replicas run, jobs have completed and watching checks pass"],
    ["drydock stack wait --timeout 2m shop", "Exit with 5 after that time, or with 2 as soon as waiting cannot help"],
  ],
  run: (cli, { flags, args: [stack = ""] }) =>
    Deadline.within(cli, timeoutOf(flags.timeout), (deadline) => wait(deadline, stack, flags.quiet)),
})

/** The result of one poll. It has no status if no manager has answered. */
interface Look {
  readonly status?: ClusterStatus
  readonly waitsFor: ReadonlyArray<NotConverged>
}

async function wait(deadline: Deadline<Cli>, stack: string, isQuiet: boolean): Promise<void> {
  const { caller: cli } = deadline
  deadline.expectQuickAnswers()
  // Check the address with a request that needs no leader: an election is worth waiting for, but a wrong address is
  // not.
  await api.getVersion(cli.engine)
  let shown: ReadonlyArray<string> = []
  const judge = async (): Promise<ClusterStatus | undefined> => {
    // The command waits for a manager until its timeout.
    const { status, waitsFor } = await look(cli, stack).catch((error: unknown): Look => {
      if (isNoManager(error) || !isTemporary(error)) throw error
      return { waitsFor: [{ text: error.message }] }
    })
    deadline.checkInterrupt()
    if (status && waitsFor.length === 0) return status

    const texts = waitsFor.map(({ text }) => text)
    const hasFailed = waitsFor.some(({ isFinal }) => isFinal)
    if (hasFailed || deadline.isOver) {
      const verdict = hasFailed ? "failed" : "timed out"
      cli.err(linesOf([...texts, ...(status ? await causesIn(cli, status, stack) : [])]))
      throw new CliError(`stack ${stack}: ${verdict}`, exitCodes[verdict])
    }

    if (!isQuiet) cli.err(linesOf(texts.filter((text) => !shown.includes(text)).map((text) => `waiting: ${text}`)))
    shown = texts
    return undefined
  }
  reportSuccess(cli, stack, await poll(cli, judge, { every_ms: poll_ms, silence_ms: 0 }), isQuiet)
}

async function look({ engine, host }: Cli, stack: string): Promise<Look> {
  // List the services first: unlike the status, a list needs a quorum, and brings a follower up to date.
  if ((await api.listServices(engine, { filters: [stackFilter(stack)] })).length === 0)
    throw new CliError(`nothing found in stack: ${stack}${await findHint(engine, stack, "stack")}`)
  const status = await fetchStatus(engine, host)
  const waitsFor = [...notConvergedIn(status, stack)]
  return { status, waitsFor: waitsFor.length > 0 ? waitsFor : await unconfirmedIn(engine, status, stack) }
}

function reportSuccess(cli: Cli, stack: string, status: ClusterStatus, isQuiet: boolean): void {
  const undone = lastReleaseOf(status, stack)?.Undoes
  if (undone) cli.err(linesOf([`Warning: release ${undone} of ${stack} has failed, and was rolled back`]))
  cli.err(linesOf(ofStack(status.problems ?? [], status, stack).map(({ Cause }) => `Warning: ${Cause}`)))
  if (!isQuiet) cli.out(linesOf([`stack ${stack}: converged`]))
}

async function causesIn({ engine }: Cli, status: ClusterStatus, stack: string): Promise<ReadonlyArray<string>> {
  const problems = (await ifAnswered(readProblems(engine, status))) ?? []
  return ofStack(problems, status, stack).flatMap(problemLines)
}

function ofStack(problems: ReadonlyArray<Problem>, status: ClusterStatus, stack: string): ReadonlyArray<Problem> {
  const names = servicesOf(status, stack).map(({ Spec }) => Spec.Name)
  return problems.filter(
    ({ Subject, Services }) =>
      (Subject.Kind === "stack" && Subject.Name === stack) || Services.some((name) => names.includes(name)),
  )
}
