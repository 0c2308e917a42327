import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { fileReader } from "../../client/files/read.ts"
import { type ReadFile, textLengthMax } from "../../compose/index.ts"
import { shellWord } from "../../core/shell-word.ts"
import { type BaselineOptions, baselineOf, EarlierScenarios, EarlierTests } from "../../rehearsal/baseline.ts"
import { statementsOf } from "../../rehearsal/finding.ts"
import type { Player } from "../../rehearsal/job.ts"
import { type OpenedRehearsal, readSources, type Sources } from "../../rehearsal/open.ts"
import { runOptions } from "../../rehearsal/play.ts"
import { prepare } from "../../rehearsal/prepare.ts"
import { diagnose, type Report, rehearse } from "../../rehearsal/rehearse.ts"
import { asText, hasFailed, type Played } from "../../rehearsal/report/document.ts"
import { OwnFiles, withoutOutsideFiles } from "../../rehearsal/report/foreign-files.ts"
import { withHiddenValues } from "../../rehearsal/report/hidden-values.ts"
import { asHtml } from "../../rehearsal/report/html.ts"
import { reportJson } from "../../rehearsal/report/json.ts"
import { asJunit } from "../../rehearsal/report/junit.ts"
import { asMarkdown } from "../../rehearsal/report/markdown.ts"
import { explanation } from "../../rehearsal/report/pages.ts"
import { asSarif } from "../../rehearsal/report/sarif.ts"
import { scenariosDocument } from "../../rehearsal/report/scenarios.ts"
import { testSummary, testsDocument } from "../../rehearsal/report/tests.ts"
import { rewrite, write, writeNew } from "../../rehearsal/report/write.ts"
import type { TestOutcome } from "../../rehearsal/run-test.ts"
import { start } from "../../rehearsal/scenario.ts"
import { ThreadPool } from "../../rehearsal/thread-pool.ts"
import { duration } from "../../rehearsal/words.ts"
import { bool, type FlagValues, list, text, uint } from "../args/flag.ts"
import type { Cli, Playable } from "../cli.ts"
import { command as declare } from "../command.ts"
import { drawn, withParts } from "../written.ts"

/** Whether a file is a project for one host: docker compose finds it by itself. */
const isProjectFile = (path: string): boolean => /(^|\/)(docker-)?compose\.ya?ml$/.test(path)

const rehearseFlags = {
  file: list('A stack file or a rehearsal file, or "-" for standard input; later ones override earlier ones', {
    short: "f",
  }),
  like: text("Use a copy of a swarm: a docker context, an address, or a file of 'drydock snapshot'"),
  as: text("Time failovers as 'drydock' or 'swarm' does (default \"drydock\")"),
  managers: uint("Number of managers (default 3)"),
  workers: uint("Number of workers (default 3)"),
  registry: list("Also ask this registry for images that variables of the environment name"),
  offline: bool("Ask no registry and no swarm"),
  baseline: text("Fail only on what is worse than in this JSON report or git revision"),
  "no-tests": bool("Play all scenarios, also if the file has tests"),
  explain: text("Explain the finding with this ID"),
  seed: text("Seed for all random choices (default 1)"),
  seeds: uint("Run each test with this number of seeds (default 1)"),
  only: text("Only run the scenario or test with this title"),
  record: text("Record the run of --only to a new file, for 'drydock watch --replay'"),
  fix: bool("Write the changes that are safe into the stack file"),
  json: bool("Print the report as JSON"),
  markdown: bool("Print the report as Markdown, for pull requests"),
  junit: text("Write a JUnit report to a file"),
  html: text("Write an HTML report to a file"),
  sarif: text("Write a SARIF report to a file"),
} as const

type Flags = FlagValues<typeof rehearseFlags>

export const command = declare({
  usage: "[OPTIONS] [FILE]",
  arity: { min: 0, max: 1 },
  flags: rehearseFlags,
  examples: [
    ["drydock rehearse docker-stack.yml", "Test a stack with failing nodes, updates and networks"],
    ["drydock rehearse compose.yaml", "Test a project of docker compose on one host"],
    ["drydock rehearse --fix docker-stack.yml", "Also write the safe changes into the file"],
    ["drydock rehearse --baseline origin/main -f stack.yml -f production.yml", "Fail on what this branch made worse"],
    ["drydock rehearse --seeds 20 rehearsal.yml", "Run the tests in a file with 20 seeds each"],
  ],
  async run(cli, { flags, args }) {
    if (flags.explain !== "") return cli.out(explanation(flags.explain))
    const paths = [...flags.file, ...args]
    if (paths.length === 0 && flags.like === "")
      throw new CliError("drydock rehearse needs a stack file, or --like and a swarm")
    if (flags.fix && paths.includes("-")) throw new CliError("--fix cannot write to standard input")
    if (flags.seeds === 0) throw new CliError("--seeds must be at least 1")
    const piped = paths.includes("-") ? await cli.stdin(textLengthMax) : undefined
    const own = new OwnFiles(cli.cwd, paths)
    await withHiddenValues(cli, own, async (output, hide) => {
      const shown = withParts(cli, output)
      if (piped) shown.onRead("-", piped)
      const read: ReadFile = (path) => (path === "-" && piped ? Result.succeed(piped) : fileReader(shown)(path))
      const sources = paths.length === 0 ? { stack: [], said: [] } : readSources(paths, read)
      const played = await play({ cli: shown, flags, paths, own }, sources)
      if (played === undefined) return
      const { document, json, text: words } = played
      for (const [file, format] of [
        [flags.junit, asJunit],
        [flags.html, asHtml],
        [flags.sarif, asSarif],
      ] as const)
        if (file !== "") write(file, hide(format(document, cli.cwd)))
      shown.out(flags.json ? `${JSON.stringify(json, null, 2)}\n` : flags.markdown ? asMarkdown(document) : words)
      if (hasFailed(document)) throw new CliError("")
    })
  },
})

interface Invocation {
  readonly cli: Cli
  readonly flags: Flags
  readonly paths: ReadonlyArray<string>
  readonly own: OwnFiles
}

/** Undefined: there is a recording, and no report. */
async function play(invocation: Invocation, sources: Sources): Promise<Played | undefined> {
  const { cli, flags, paths } = invocation
  const isForSwarm = flags.like !== "" || flags.managers !== undefined || flags.workers !== undefined
  if (isProjectFile(paths[0] ?? "") && !isForSwarm && sources.said.length === 0) {
    if (flags.baseline !== "") throw new CliError("--baseline is for stacks: --managers plays this file on a swarm")
    if (flags.fix)
      cli.err("Warning: --fix writes nothing for a project on one host: --managers plays this file on a swarm\n")
    return (await import("./project-summary.ts")).playProject(cli, paths, flags.seed)
  }
  const opened = await prepare(cli, flags, sources, (path) => fileReader(cli)(path))
  if (flags.record !== "") {
    // Everything else is played by threads: this one does without the simulation.
    const { recordingOf } = await import("../../rehearsal/record.ts")
    writeNew(flags.record, recordingOf(opened, flags.only, flags.seed || 1))
    cli.err(`Warning: ${flags.record} has all that the stack has, including secrets, passwords and files\n`)
    cli.out(`See it with: drydock watch --replay ${shellWord(flags.record)}\n`)
    return undefined
  }
  const hasTests = opened.tests.length > 0 && !flags["no-tests"]
  if (flags.only !== "" && !hasTests) throw new CliError("--only goes with --record, or with a file that has tests")
  if (flags.fix && hasTests) cli.err("Warning: --fix writes nothing when tests are played: add --no-tests\n")
  const pool = new ThreadPool(progressOn(cli))
  try {
    return await (hasTests ? playTests : playScenarios)(invocation, opened, pool)
  } finally {
    await pool.close()
  }
}

const earlier = async <Earlier>(
  { cli, flags, paths }: Invocation,
  how: Pick<BaselineOptions<Earlier>, "schema" | "play">,
): Promise<Earlier | undefined> =>
  flags.baseline === ""
    ? undefined
    : baselineOf(cli, flags.baseline, { ...how, paths, open: (sources, read) => prepare(cli, flags, sources, read) })

async function playScenarios(invocation: Invocation, opened: OpenedRehearsal, player: Player): Promise<Played> {
  const started = performance.now()
  const { cli, flags, paths, own } = invocation
  const seed = flags.seed || 1
  const before = await earlier(invocation, {
    schema: EarlierScenarios,
    play: (then) => diagnose({ ...then, seed, player }),
  })
  const baselineServices = before?.outcomes?.[0]?.services.map(({ service }) => service)
  const options = { ...opened, seed, player, baseline: before?.findings, baselineServices }
  const { report, stack } = withoutOutsideFiles(cli, own, await rehearse(options), opened.stack)
  for (const [i, file] of report.mended.files.entries())
    if (flags.fix && file.text !== stack.files[i]?.text) rewrite(file.path, file.text)
  cli.offer?.(foundIn(report, opened, seed))
  const document = scenariosDocument(report, {
    ...options,
    stack,
    name: stack.files.length === 0 ? (paths[0] ?? flags.like) : undefined,
    isFixed: flags.fix,
  })
  return { document, json: reportJson(report), text: asText(document, duration(performance.now() - started)) }
}

async function playTests(invocation: Invocation, opened: OpenedRehearsal, player: Player): Promise<Played> {
  const { only, seeds = 1 } = invocation.flags
  const seed = invocation.flags.seed || 1
  const titles = opened.tests.map(({ title }) => title)
  if (only !== "" && !titles.includes(only))
    throw new CliError(`there is no test '${only}'; there are\n${titles.map((title) => `  ${title}`).join("\n")}`)
  const chances = Array.from({ length: seeds }, (_, i) => (i === 0 ? seed : `${seed}/${i}`))
  const run = (one: OpenedRehearsal): Promise<ReadonlyArray<TestOutcome>> =>
    player.tests(
      one.tests
        .filter(({ title }) => only === "" || title === only)
        .flatMap((test) =>
          chances.map((chance) => ({ ...runOptions(one, chance), loads: one.loads, calls: one.stack.calls, test })),
        ),
    )
  const before = (await earlier(invocation, { schema: EarlierTests, play: run })) ?? []
  const known = new Set(before.flatMap(({ title, failure }) => (failure ? title : [])))
  const outcomes = await run(opened)
  const { testFile } = opened
  return {
    document: testsDocument(outcomes, testFile, known),
    json: outcomes,
    text: testSummary(outcomes, testFile, known, invocation.paths),
  }
}

/** Each finding with the scenario that shows it best. */
const foundIn = ({ findings }: Report, opened: OpenedRehearsal, seed: string | number): ReadonlyArray<Playable> =>
  statementsOf(findings).map(({ text, detail, findings: [finding] }) => {
    const scenario = finding.outcomes[0]?.scenario ?? start
    const record = async () => (await import("../../rehearsal/record.ts")).recordScenario(opened, scenario, seed)
    return { text, ...(detail && { detail }), record }
  })

/** So long nothing is said where nobody may be watching. */
const quiet_ms = 10_000

/** How far it is: on a terminal in one line that goes away, elsewhere in a line now and then, if it lasts. */
function progressOn(cli: Cli): (done: number, all: number) => void {
  let saidAt = performance.now()
  return (done, all) => {
    if (cli.isTerminal) cli.err(drawn(done === all ? "\r\x1b[K" : `\r${done} of ${all} played`))
    else if (done < all && performance.now() - saidAt >= quiet_ms) {
      saidAt = performance.now()
      cli.err(`${done} of ${all} played\n`)
    }
  }
}
