import * as Result from "effect/Result"
import { parseImage } from "../../compose/convert/image.ts"
import { relative } from "../../core/platform/path.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Orchestrator } from "../../sim/cluster/failure-detector.ts"
import type { ImageBehaviour } from "../../sim/machine/engine/image-behaviour.ts"
import { fullName, repositoryOf } from "../../sim/machine/engine/image-name.ts"
import {
  filesOf,
  hasRehearsal,
  type OpenedRehearsal,
  openRehearsal,
  openSnapshot,
  swarmNamedIn,
} from "../../sim/rehearsal/open.ts"
import { type Report, rehearse, runOptions } from "../../sim/rehearsal/rehearse.ts"
import type { TestOutcome } from "../../sim/rehearsal/run-test.ts"
import { start } from "../../sim/rehearsal/scenario.ts"
import { statementsOf } from "../../sim/rehearsal/sentences.ts"
import { ThreadPool } from "../../sim/rehearsal/thread-pool.ts"
import { bool, type FlagValues, list, text, uint } from "../args/flag.ts"
import type { Cli, Playable } from "../cli.ts"
import { command as declare } from "../command.ts"
import { readFile } from "../compose/read.ts"
import { processEnvironment } from "../environment.ts"
import { CliError } from "../errors.ts"
import { credentialsFor } from "../service/registry-auth.ts"
import { drawn } from "../written.ts"
import { withHiddenValues } from "./hidden-values.ts"
import { snapshotFrom } from "./like.ts"
import { lookUpImages } from "./look-up.ts"
import { html } from "./report/html.ts"
import { scenariosAsJunit, testsAsJunit } from "./report/junit.ts"
import { markdown } from "./report/markdown.ts"
import { summary } from "./report/scenarios.ts"
import { testMarkdown, testSummary } from "./report/tests.ts"
import { write, writeNew } from "./write.ts"

/** Whether a file is a project for one host: docker compose finds it by itself. */
const isProjectFile = (path: string): boolean => /(^|\/)(docker-)?compose\.ya?ml$/.test(path)

const rehearseFlags = {
  like: text("Use a copy of a swarm: a docker context, an address, or a file of 'drydock snapshot'"),
  as: text("Time failovers as 'drydock' or 'swarm' does (default \"drydock\")"),
  managers: uint("Number of managers (default 3)"),
  workers: uint("Number of workers (default 3)"),
  registry: list("Also ask this registry for images that variables of the environment name"),
  seed: text("Seed for all random choices (default 1)"),
  seeds: uint("Run each test with this number of seeds (default 1)"),
  only: text("Only run the scenario or test with this title"),
  record: text("Record the run of --only to a new file, for 'drydock watch --replay'"),
  fix: bool("Apply the suggested fixes to the stack file"),
  json: bool("Print the report as JSON"),
  markdown: bool("Print the report as Markdown, for pull requests"),
  junit: text("Write a JUnit report to a file"),
  html: text("Write an HTML report to a file"),
} as const

export const command = declare({
  usage: "[OPTIONS] [FILE]",
  arity: { min: 0, max: 1 },
  flags: rehearseFlags,
  examples: [
    ["drydock rehearse docker-stack.yml", "Test a stack with failing nodes, updates and networks"],
    ["drydock rehearse compose.yaml", "Test a project of docker compose on one host"],
    ["drydock rehearse --fix docker-stack.yml", "Also apply the suggested fixes to the file"],
    ["drydock rehearse --seeds 20 rehearsal.yml", "Run the tests in a file with 20 seeds each"],
  ],
  async run(cli, { flags, args: [path = ""] }) {
    const files = path === "" ? [] : attempt(() => filesOf(path))
    await withHiddenValues(cli, files, (shown, hide) => play(shown, path, flags, hide))
  },
})

async function play(
  cli: Cli,
  path: string,
  flags: FlagValues<typeof rehearseFlags>,
  hide: (text: string) => string,
): Promise<void> {
  const started = performance.now()
  const publish = (file: string, text: string): void => write(file, hide(text))
  const isForSwarm = flags.like !== "" || flags.managers !== undefined || flags.workers !== undefined
  if (isProjectFile(path) && !isForSwarm && !hasRehearsal(path)) {
    const { playProject } = await import("./project-summary.ts")
    return playProject(cli, path, flags)
  }
  if (path === "" && flags.like === "") throw new CliError("drydock rehearse needs a stack file, or --like and a swarm")
  const as = orchestratorOf(flags.as)
  const swarm = flags.like || (path === "" ? undefined : attempt(() => swarmNamedIn(path)))
  const { like, engine } = swarm === undefined ? {} : await snapshotFrom(cli, swarm)
  const read =
    path === "" && like
      ? openSnapshot(like, as)
      : attempt(() =>
          openRehearsal(path, { ...flags, like, as, env: processEnvironment(cli), readFile: (file) => readFile(file) }),
        )
  const images = read.stack.specs.services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? [])
  const found = await lookUpImages(images, {
    engine,
    credentials: (image) => credentialsFor(cli, image),
    withheld: withheldFrom(read.named, flags.registry),
  })
  // What the file says of images counts more.
  const opened = {
    ...read,
    images: [...heldElsewhere(images), ...found.images, ...(read.images ?? [])],
    assumed: [...read.assumed, ...found.assumed],
  }
  const seed = flags.seed || 1
  if (flags.record !== "") {
    // Everything else is played by threads: this one does without the simulation.
    const { recordingOf } = await import("./record.ts")
    writeNew(flags.record, recordingOf(opened, flags.only, seed))
    cli.err(`Warning: ${flags.record} has all that the stack has, including secrets, passwords and files\n`)
    cli.out(`See it with: drydock watch --replay ${shellWord(flags.record)}\n`)
    return
  }
  if (flags.only !== "" && opened.plan.tests.length === 0)
    throw new CliError("--only goes with --record, or with a file that has tests")
  const pool = new ThreadPool(progressOn(cli))
  try {
    if (opened.plan.tests.length > 0) {
      const outcomes = await runTests(opened, pool, { ...flags, seed, seeds: flags.seeds ?? 1 })
      if (flags.junit !== "") publish(flags.junit, testsAsJunit(outcomes, path))
      const show = flags.markdown ? testMarkdown : testSummary
      cli.out(flags.json ? `${JSON.stringify(outcomes, null, 2)}\n` : show(outcomes, path))
      if (outcomes.some(({ failure }) => failure)) throw new CliError("")
      return
    }
    const report = await rehearse({ ...opened, seed, player: pool }).catch(refused)
    const { text: source } = opened.stack
    // As the user named it, unless another file did.
    const file = path === "" ? flags.like : opened.file === path ? path : relative(cli.cwd, opened.file)
    const rehearsed = { ...opened, file, source, took_ms: performance.now() - started, isFixed: flags.fix }
    if (flags.fix && report.mended.text !== source) write(opened.file, report.mended.text)
    if (flags.junit !== "") publish(flags.junit, scenariosAsJunit(report, file))
    if (flags.html !== "") publish(flags.html, html(report, rehearsed))
    if (flags.json) cli.out(`${JSON.stringify(report, null, 2)}\n`)
    else cli.out(flags.markdown ? markdown(report, rehearsed) : summary(report, rehearsed))
    cli.offer?.(foundIn(report, opened, seed))
    if (report.findings.some(({ level }) => level === "problem")) throw new CliError("")
  } finally {
    await pool.close()
  }
}

/** Images of registries other than Docker's are there: "localhost:5000/app" is not asked of a simulated machine, on which nobody pushed it. */
const heldElsewhere = (images: ReadonlyArray<string>): ReadonlyArray<ImageBehaviour> =>
  [...new Set(images.map(repositoryOf))].flatMap((repository) =>
    fullName(repository) === repository ? [{ repository, exists: true }] : [],
  )

/** Why registries do not hear of images in whose names the environment has a part: a stranger's file would send it wherever it likes. */
function withheldFrom(named: OpenedRehearsal["named"], allowed: ReadonlyArray<string>): ReadonlyMap<string, string> {
  return new Map(
    [...named].flatMap(([image, variables]) => {
      const [registry = ""] = Result.getOrUndefined(parseImage(image))?.name?.split("/") ?? []
      const names = variables.map((name) => `$${name}`).join(", ")
      return allowed.includes(registry)
        ? []
        : [[image, `${names} stands in the name: --registry ${registry} asks for it all the same`]]
    }),
  )
}

/** Each finding with the scenario that shows it best. */
const foundIn = ({ findings }: Report, opened: OpenedRehearsal, seed: string | number): ReadonlyArray<Playable> =>
  statementsOf(findings).map(({ text, detail, findings: [finding] }) => {
    const scenario = finding?.outcomes[0]?.scenario ?? start
    const record = async () => (await import("./record.ts")).recordScenario(opened, scenario, seed)
    return { text, ...(detail && { detail }), record }
  })

/** So long nothing is said where nobody may be watching. */
const quiet_ms = 10_000

function orchestratorOf(name: string): Orchestrator | undefined {
  if (name === "" || name === "drydock" || name === "swarm") return name || undefined
  throw new CliError(`--as takes drydock or swarm, not ${name}`)
}

function attempt<A>(read: () => A): A {
  try {
    return read()
  } catch (error) {
    return refused(error)
  }
}

/** What is wrong with a stack, also when a thread has found it, is no fault of this program. */
function refused(error: unknown): never {
  throw error instanceof Error && error.name === "StackError" ? new CliError(error.message) : error
}

function runTests(
  opened: OpenedRehearsal,
  pool: ThreadPool,
  { only, seed, seeds }: { readonly only: string; readonly seed: string | number; readonly seeds: number },
): Promise<ReadonlyArray<TestOutcome>> {
  const { stack, plan } = opened
  const chosen = plan.tests.filter(({ title }) => only === "" || title === only)
  if (chosen.length === 0)
    throw new CliError(
      `there is no test '${only}'; there are\n${plan.tests.map(({ title }) => `  ${title}`).join("\n")}`,
    )
  const chances = Array.from({ length: seeds }, (_, i) => (i === 0 ? seed : `${seed}/${i}`))
  const more = { loads: plan.loads, calls: stack.calls }
  return pool.tests(
    chosen.flatMap((test) => chances.map((chance) => ({ ...runOptions(opened, chance), ...more, test }))),
  )
}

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
