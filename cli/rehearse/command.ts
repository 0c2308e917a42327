import * as Result from "effect/Result"
import { defaultFiles } from "../../client/compose/read-project.ts"
import { CliError } from "../../client/errors.ts"
import { fileReader } from "../../client/files/read.ts"
import { type ReadFile, textLengthMax } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { replicasOf } from "../../core/model/defaults.ts"
import { isAbsolute, relative } from "../../core/platform/path.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import {
  type Baseline,
  type BaselineOptions,
  baselineOf,
  EarlierScenarios,
  EarlierTests,
  findingsOnTarget,
} from "../../rehearsal/baseline.ts"
import { statementsOf } from "../../rehearsal/finding.ts"
import { severities, wholeStack } from "../../rehearsal/findings/rule.ts"
import type { Player } from "../../rehearsal/job.ts"
import { checkLimit } from "../../rehearsal/limits.ts"
import type { OpenedRehearsal } from "../../rehearsal/open.ts"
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
import { asSummary } from "../../rehearsal/report/summary.ts"
import { targetSentence } from "../../rehearsal/report/target.ts"
import { testSummary, testsDocument } from "../../rehearsal/report/tests.ts"
import { rewrite, write, writeNew } from "../../rehearsal/report/write.ts"
import type { TestOutcome } from "../../rehearsal/run-test.ts"
import { start } from "../../rehearsal/scenario.ts"
import { readSources, type Sources } from "../../rehearsal/sources.ts"
import { mayBlock } from "../../rehearsal/thread.ts"
import { ThreadPlayer } from "../../rehearsal/thread-player.ts"
import { duration } from "../../rehearsal/words.ts"
import { bool, type FlagValues, list, text, uint } from "../args/flag.ts"
import type { Cli, Playable } from "../cli.ts"
import { command as declare } from "../command.ts"
import { withParts } from "../written.ts"
import { showProgress } from "./progress.ts"
import { checkKindOfFlags, realFlags } from "./real/flags.ts"

const rehearseFlags = {
  file: list('A compose, stack or rehearsal file, or "-" for standard input; later ones override earlier ones', {
    short: "f",
  }),
  like: text("Rehearse on a copy of a swarm: a docker context, an address, or a file from 'drydock snapshot'"),
  as: text(
    "What will run the file: 'swarm', 'drydock', 'deploy' for drydock deploy, or 'compose' on one host (default: chosen by its content)",
  ),
  managers: uint("Number of managers (default 3)"),
  workers: uint("Number of workers (default 3)"),
  registry: list("Allow lookups in this registry of images whose names contain environment variables"),
  offline: bool("Contact no registry and no swarm"),
  baseline: text("Rehearse the change from this git revision, file or JSON report, and fail only on new problems"),
  "fail-on": text(
    `Exit with 1 only for problems at least this serious: ${severities.join(", ")} (default; with --real, stays-down)`,
  ),
  "no-tests": bool("Run the built-in scenarios, even if the file has tests"),
  explain: text("Explain the finding with this ID"),
  seed: text("Seed for all random choices (default 1)"),
  seeds: uint("Run each test with this number of seeds (default 1)"),
  only: text("Only run the scenario or test with this title"),
  record: text("Record the run of --only to a new file, for 'drydock watch --replay'"),
  details: bool("Print the whole report, also if it does not fit on the screen"),
  fix: bool("Write the safe fixes into the file"),
  json: bool("Print the report as JSON"),
  markdown: bool("Print the report as Markdown, for pull requests"),
  junit: text("Write a JUnit report to a file"),
  html: text("Write an HTML report to a file"),
  sarif: text("Write a SARIF report to a file"),
  ...realFlags,
} as const

type Flags = FlagValues<typeof rehearseFlags>

export const command = declare({
  usage: "[OPTIONS] [FILE]",
  arity: { min: 0, max: 1 },
  flags: rehearseFlags,
  examples: [
    ["drydock rehearse docker-stack.yml", "Test a stack's wiring, updates and node failures"],
    ["drydock rehearse --as compose compose.yaml", "Test a docker compose project on one host"],
    ["drydock rehearse --as deploy", "Test this folder's project as drydock deploy would run it on a cluster"],
    ["drydock rehearse --as swarm --fail-on loses-data stack.yml", "Fail only on the worst problems on Docker Swarm"],
    ["drydock rehearse --real", "Test that the real programs of this folder's project recover from restarts"],
    ["drydock rehearse --fix docker-stack.yml", "Also write the safe fixes into the file"],
    ["drydock rehearse --baseline origin/main -f stack.yml -f production.yml", "Test this branch's deployment"],
    ["drydock rehearse --seeds 20 rehearsal.yml", "Run the tests in a file with 20 seeds each"],
  ],
  async run(cli, { flags, changed, args }) {
    checkKindOfFlags(flags.real, changed)
    if (flags.explain !== "") return cli.out(explanation(flags.explain))
    const named = [...flags.file, ...args]
    const paths = named.length > 0 || flags.like !== "" || flags.real ? named : filesInFolder(cli)
    if (flags.real && paths.includes("-")) throw new CliError("--real cannot read standard input")
    if (flags.fix && paths.includes("-")) throw new CliError("--fix cannot write to standard input")
    if (flags.seeds === 0) throw new CliError("--seeds must be at least 1")
    checkLimit("seeds", flags.seeds ?? 1)
    const usual = flags.real ? "stays-down" : "hardening"
    const least = severities.find((one) => one === (flags["fail-on"] || usual).replace(" ", "-"))
    if (least === undefined) throw new CliError(`--fail-on takes ${joined(severities, "or")}, not ${flags["fail-on"]}`)
    const piped = paths.includes("-") ? await cli.stdin(textLengthMax) : undefined
    const own = new OwnFiles(cli.cwd, paths)
    await withHiddenValues(cli, own, async (output, hide) => {
      const shown = withParts(cli, output)
      if (piped) shown.onRead("-", piped)
      const read: ReadFile = (path) => (path === "-" && piped ? Result.succeed(piped) : fileReader(shown)(path))
      const sources = (): Sources => (paths.length === 0 ? { stack: [], said: [] } : readSources(paths, read))
      const terminal = wantsSummary(cli, flags) ? { columns: cli.columns || 80, hide } : undefined
      const played: (Played & { readonly interrupt?: CliError }) | undefined = flags.real
        ? await (await import("./real/rehearse.ts")).rehearseReal(shown, { ...flags, least }, paths, terminal)
        : await play({ cli: shown, flags, paths, own }, sources())
      if (played === undefined) return
      const { document, json, text: words } = played
      for (const [file, format] of [
        [flags.junit, asJunit],
        [flags.html, asHtml],
        [flags.sarif, asSarif],
      ] as const)
        if (file !== "") write(file, hide(format(document, cli.cwd)))
      shown.out(flags.json ? `${JSON.stringify(json, null, 2)}\n` : flags.markdown ? asMarkdown(document) : words)
      if (played.interrupt) throw played.interrupt
      if (!hasFailed(document, least)) return
      const next = severities[severities.indexOf("hardening") - 1] ?? least
      const isOnlyHardening = flags["fail-on"] === "" && !hasFailed(document, next)
      throw new CliError(
        isOnlyHardening
          ? `All problems are about hardening. To exit with 0 in spite of them, pass --fail-on ${next}`
          : "",
      )
    })
  },
})

/**
 * Returns the files of this folder's project. Files elsewhere have to be named, because reports quote them and --fix
 * changes them.
 */
function filesInFolder(cli: Cli): ReadonlyArray<string> {
  const paths = defaultFiles(cli).map((path) => relative(cli.cwd, path))
  if (paths.length === 0 || paths.some((path) => path.startsWith("..") || isAbsolute(path)))
    throw new CliError("drydock rehearse needs a stack file, a compose.yaml in this folder, or --like and a swarm")
  return paths
}

interface Invocation {
  readonly cli: Cli
  readonly flags: Flags
  readonly paths: ReadonlyArray<string>
  readonly own: OwnFiles
}

/** Whether a rehearsal is small. Its scenarios then take a few seconds, so a thread would only add its startup time. */
const isSmall = ({ nodes, stack: { specs }, others }: OpenedRehearsal): boolean =>
  Math.max(nodes.length, specs.services.length) <= 12 &&
  [...specs.services, ...(others?.services ?? [])].reduce((sum, spec) => sum + replicasOf(spec), 0) <= 100

/** Runs the rehearsal. Returns undefined if it has made a recording instead of a report. */
async function play(invocation: Invocation, sources: Sources): Promise<Played | undefined> {
  const { cli, flags } = invocation
  const opened = await prepare(cli, flags, sources, (path) => fileReader(cli)(path))
  if (opened.stack.project && (flags.record !== "" || (opened.tests.length > 0 && !flags["no-tests"])))
    throw new CliError("tests and --record need a cluster: pass --as swarm or --as drydock")
  if (flags.record !== "") {
    const { recordingOf } = await import("../../rehearsal/record.ts")
    writeNew(flags.record, recordingOf(opened, flags.only, flags.seed || 1))
    cli.err(`Warning: ${flags.record} contains the whole stack, including its secrets, passwords and files\n`)
    cli.out(`To watch it: drydock watch --replay ${shellWord(flags.record)}\n`)
    return undefined
  }
  const hasTests = opened.tests.length > 0 && !flags["no-tests"]
  if (flags.only !== "" && !hasTests) throw new CliError("--only needs --record, or a file that has tests")
  if (flags.fix && hasTests) cli.err("Warning: --fix writes nothing when tests are run: add --no-tests\n")
  if (mayBlock && !hasTests && isSmall(opened))
    return playScenarios(invocation, opened, (await import("../../rehearsal/job.ts")).player)
  const progress = showProgress(cli)
  const pool = new ThreadPlayer(progress.update)
  try {
    return await (hasTests ? playTests : playScenarios)(invocation, opened, pool)
  } finally {
    progress.stop()
    await pool.close()
  }
}

const earlier = async <Earlier>(
  { cli, flags, paths }: Invocation,
  opened: OpenedRehearsal,
  how: Omit<BaselineOptions<Earlier>, "paths" | "files" | "open">,
): Promise<Baseline<Earlier> | undefined> =>
  flags.baseline === ""
    ? undefined
    : baselineOf(cli, flags.baseline, {
        ...how,
        paths,
        files: opened.stack.files,
        open: (sources, read) => prepare(cli, flags, sources, read, opened),
      })

async function playScenarios(invocation: Invocation, opened: OpenedRehearsal, player: Player): Promise<Played> {
  const started = performance.now()
  const { cli, flags, paths, own } = invocation
  const seed = flags.seed || 1
  const { report: before, opened: old } =
    (await earlier<typeof EarlierScenarios.Type>(invocation, opened, {
      schema: EarlierScenarios,
      play: async (then) => ({ ...(await diagnose({ ...then, previous: undefined, seed, player })), target: then.as }),
      filesIn: ({ files }) => files,
    })) ?? {}
  const baselineServices = before?.outcomes?.[0]?.services.map(({ service }) => service)
  const previous = old?.stack ?? opened.previous
  const baseline = before && (await findingsOnTarget(before, old, { ...opened, seed, player }))
  const options = { ...opened, seed, player, baseline, baselineServices, previous }
  const { report, stack } = withoutOutsideFiles(cli, own, await rehearse(options), opened.stack)
  for (const [i, file] of report.mended.files.entries())
    if (flags.fix && file.text !== stack.files[i]?.text) rewrite(file.path, file.text)
  if (!stack.project) cli.offer?.(foundIn(report, options, seed))
  const document = scenariosDocument(report, {
    ...options,
    stack,
    name: stack.files.length === 0 ? (paths[0] ?? flags.like) : undefined,
    isFixed: flags.fix,
  })
  const took = duration(performance.now() - started)
  const screen = { columns: cli.columns || 80, command: commandForDetails(invocation) }
  return {
    document,
    json: reportJson(report, stack.files, opened.as),
    text: wantsSummary(cli, flags) ? asSummary(document, took, screen) : asText(document, took),
  }
}

/**
 * Whether to print only a summary. Never after --fix, whose report says what was written, and what deploying that does.
 */
const wantsSummary = ({ isTerminal }: Cli, { details, fix, json, markdown }: Flags): boolean =>
  isTerminal && !details && !fix && !json && !markdown

/** Returns the command that prints the details. It repeats the options that decide what a report finds. */
function commandForDetails({ flags, paths }: Invocation): string {
  const options = (["as", "like", "baseline", "managers", "workers", "seed", "registry"] as const).flatMap((name) =>
    [flags[name] ?? ""].flat().flatMap((value) => (value === "" ? [] : [`--${name}`, shellWord(`${value}`)])),
  )
  const switches = (["offline", "no-tests"] as const).filter((name) => flags[name]).map((name) => `--${name}`)
  const files = paths.map((path) =>
    paths.length > 1 || path.startsWith("-") ? `-f ${shellWord(path)}` : shellWord(path),
  )
  return ["drydock rehearse --details", ...switches, ...options, ...files].join(" ")
}

async function playTests(invocation: Invocation, opened: OpenedRehearsal, player: Player): Promise<Played> {
  const { only, seeds = 1 } = invocation.flags
  const seed = invocation.flags.seed || 1
  const titles = opened.tests.map(({ title }) => title)
  if (only !== "" && !titles.includes(only))
    throw new CliError(`there is no test '${only}'. The tests are:\n${titles.map((title) => `  ${title}`).join("\n")}`)
  const allSeeds = Array.from({ length: seeds }, (_, i) => (i === 0 ? seed : `${seed}/${i}`))
  const run = (one: OpenedRehearsal): Promise<ReadonlyArray<TestOutcome>> => {
    const common = { ...runOptions(one, seed), loads: one.loads, calls: one.stack.calls }
    const chosen = one.tests.filter(({ title }) => only === "" || title === only)
    return player.tests(chosen.flatMap((test) => allSeeds.map((own) => ({ ...common, seed: own, test }))))
  }
  const before =
    (await earlier<typeof EarlierTests.Type>(invocation, opened, { schema: EarlierTests, play: run }))?.report ?? []
  const known = new Set(before.flatMap(({ title, failure }) => (failure ? title : [])))
  const outcomes = await run(opened)
  const { testFile, isTargetGuessed } = opened
  const summary = testSummary(outcomes, testFile, known, invocation.paths, invocation.flags.as)
  return {
    document: testsDocument(outcomes, testFile, known),
    json: outcomes,
    text: isTargetGuessed ? `${shownLine(targetSentence(opened))}\n${summary}` : summary,
  }
}

/** Each finding with the scenario that shows it best. */
const foundIn = ({ findings }: Report, opened: OpenedRehearsal, seed: string | number): ReadonlyArray<Playable> =>
  statementsOf(findings).map(({ text, detail, findings: [finding] }) => {
    const scenario = finding.outcomes[0]?.scenario ?? start
    const record = async () => (await import("../../rehearsal/record.ts")).recordScenario(opened, scenario, seed)
    const hasLine = finding.file !== "" && finding.service !== wholeStack
    return { text, ...(detail && { detail }), ...(hasLine && { line: finding.position.line }), record }
  })
