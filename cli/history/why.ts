import { CliError, ifAnswered, ResponseError } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { linesOf } from "../../client/tasks/output.ts"
import type { Why, WhyStatement } from "../../nodes/protocol/history.ts"
import { problemLines } from "../../nodes/protocol/problem.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define } from "../command.ts"
import { withShortImagesIf } from "../format/short-images.ts"
import { askWhy } from "./ask-why.ts"
import { jsonText, statementLine } from "./format.ts"

export const command = define({
  usage: "[OPTIONS] [STACK|SERVICE|TASK|NODE]",
  arity: { min: 0, max: 1 },
  flags: { json: bool("Print the statements as JSON") },
  examples: [
    ["drydock why", "List the cluster's problems, and exit with 1 if there is one"],
    ["drydock why shop", "Show a stack's last release, and what is wrong with its services"],
    ["drydock why web", "Show why the tasks of a service were started, restarted or moved"],
    ["drydock why web.2", "Follow one replica through its tasks"],
    ["drydock why worker1", "Show what happened to a node and its tasks"],
  ],
  async run(cli, { flags, args: [name] }) {
    if (name === undefined) return listProblems(cli, flags.json)
    const why = await askWhy(cli.engine, name).catch(async (error: unknown) => {
      // The history needs a quorum. The status does not, and says why there is none.
      if (error instanceof ResponseError && error.status >= 500)
        cli.err(linesOf((await ifAnswered(surveyCluster(cli)))?.Problems.flatMap(problemLines) ?? []))
      if (error instanceof ResponseError && error.status === 404)
        error.message += await findHint(cli.engine, name, "service", "stack", "node")
      throw error
    })
    if (flags.json) return cli.out(jsonText(why))
    const lines = why.Statements.map((one) => `${"  ".repeat(one.Depth)}${statementLine(one, cli.now())}\n`)
    cli.out(withShortImagesIf(cli.isTerminal, lines.join("")))
  },
})

async function listProblems(cli: Cli, asJson: boolean): Promise<void> {
  const { Problems, Statements } = await surveyCluster(cli)
  const problems = Problems.length > 0 ? Problems.flatMap(problemLines) : ["no problems found"]
  const text = linesOf([...problems, ...Statements.map(({ What, IsAssumed }) => (IsAssumed ? What : `Note: ${What}`))])
  cli.out(asJson ? jsonText({ Statements, Problems }) : withShortImagesIf(cli.isTerminal, text))
  if (Problems.length > 0) throw new CliError("")
}

/**
 * Collects the cluster's problems and notes. A schedule that a user has paused is no problem, and neither is a
 * simulation's placeholder, but both are easily forgotten.
 */
async function surveyCluster({ engine, host }: Cli): Promise<Required<Why>> {
  const { fetchStatus } = await import("../watch/fetch.ts")
  const { readProblems } = await import("../../client/problems/read.ts")
  const { describePausedSchedules } = await import("../../core/model/job-advice.ts")
  const { pauseOf } = await import("../../core/model/job-runs.ts")
  const { readPlaceholders } = await import("../../client/release/simulation-notes.ts")
  const { stackNameOf } = await import("../../core/model/stack.ts")
  const { quorumOf } = await import("../../nodes/protocol/quorum.ts")
  const status = await fetchStatus(engine, host)
  const paused = describePausedSchedules(status.services.filter((service) => pauseOf(service) === "stopped"))
  // Without a quorum, each request would wait for a leader.
  const names = quorumOf(status).problem ? [] : status.services.map(({ ID, Spec }) => stackNameOf(Spec) ?? ID)
  const placeholders = (await ifAnswered(readPlaceholders({ engine }, names))) ?? []
  return {
    Statements: [...paused.map((What): WhyStatement => ({ What, Level: "info", Depth: 0 })), ...placeholders],
    Problems: await readProblems(engine, status),
  }
}
