import { resolve } from "node:path"
import * as Result from "effect/Result"
import { currentContext } from "../../client/context.ts"
import { CliError } from "../../client/errors.ts"
import { decodeText } from "../../compose/index.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Cli } from "../cli.ts"
import type { Input } from "../command.ts"
import { readFile } from "../compose/read.ts"
import { confirmed } from "../confirm.ts"
import { dockerSocket, namedEndpoint } from "../connection/host.ts"
import type { Migration, MigrationContext } from "./context.ts"
import { type MigrateFlags, migrateFlags, planFlags } from "./flags.ts"
import { planProject } from "./from-project.ts"
import { isSnapshot, planSnapshot } from "./from-snapshot.ts"
import { planSwarm, swarmMigration } from "./from-swarm.ts"
import { type Connect, daemonBeside, localDaemon } from "./hosts.ts"
import { exclusively, Journal } from "./journal.ts"
import type { Proposal } from "./plan.ts"
import { projectMigration } from "./project-steps.ts"
import { goBack, goForward, withoutAdvice } from "./run-steps.ts"

const noWayBack = "After --finish there is no way back."

/** Plans a migration, or takes up the one in the journal, and takes it as far as the options say. */
export async function migrate(
  cli: Cli,
  connect: Connect,
  { flags, changed, args }: Input<typeof migrateFlags>,
): Promise<void> {
  if ([flags.back, flags.finish, flags.until].filter(Boolean).length > 1)
    throw new CliError("--back, --finish and --until exclude each other")
  const context: MigrationContext = {
    cli,
    connect,
    helperImage: flags["helper-image"],
    timeout_ms: (flags.timeout ?? 300e9) / 1e6 || Number.POSITIVE_INFINITY,
    settle_ms: (flags.settle ?? 5e9) / 1e6,
  }
  const files = args.map((file) => resolve(cli.cwd, file))
  const text = files[0] === undefined || flags.back ? "" : textOf(files[0])
  if (isSnapshot(text)) {
    const target = flags.daemon || (chosenHost(cli, flags) ?? localDaemon)
    const proposal = await planSnapshot(context, text, { target, ...credentialsOf(cli, flags) })
    return (await isAccepted(cli, proposal, flags)) ? await proposal.plan() : undefined
  }
  const path = resolve(cli.cwd, flags.state)
  const choices = [
    ...Object.entries(flags)
      .filter(([name]) => name in planFlags && changed.has(name))
      .map(([name, value]) => `--${name} ${value}`),
    ...files,
  ]
  await exclusively(path, async () => {
    const begun = Journal.open(path)
    if (begun) return await resume(context, begun, flags, choices)
    if (flags.back) throw new CliError(`there is no migration to undo: ${path} does not exist`)
    const proposal = await propose(context, flags, files)
    const journal = new Journal(path, proposal.plan, choices)
    const migration = migrationOf(context, journal)
    endOf(migration, flags)
    if (!(await isAccepted(cli, proposal, flags))) return
    journal.record(0)
    await carryOut(cli, migration, journal, flags)
  })
}

function textOf(path: string): string {
  const bytes = Result.getOrThrowWith(readFile(path), (reason) => new CliError(reason))
  return Result.getOrElse(decodeText(bytes), () => "")
}

/** As docker chooses: other commands fall back on a simulated cluster. */
const chosenHost = (cli: Cli, flags: MigrateFlags): string | undefined =>
  flags.context || cli.hostOption || cli.env.DOCKER_HOST || currentContext(cli.env)

const credentialsOf = (cli: Cli, flags: MigrateFlags) => ({
  secretFiles: Object.fromEntries(flags.secret.map(([name, file]) => [name, resolve(cli.cwd, file)])),
  withRegistryAuth: flags["with-registry-auth"],
})

function propose(
  context: MigrationContext,
  flags: MigrateFlags,
  files: ReadonlyArray<string>,
): Promise<Proposal<Journal["plan"]>> {
  const { cli } = context
  const engine = chosenHost(cli, flags) ?? dockerSocket
  const discardAnonymousVolumes = flags["discard-anonymous-volumes"]
  if (files.length > 0) {
    const envFiles = flags["env-file"].map((file) => resolve(cli.cwd, file))
    const source = { files, envFiles, profiles: flags.profile, name: flags["project-name"] }
    return planProject(context, {
      daemon: flags.daemon || (daemonBeside(cli.env, engine) ?? engine),
      source,
      discardAnonymousVolumes,
    })
  }
  return planSwarm(context, {
    engine,
    daemon: flags.daemon,
    nodes: Object.fromEntries(flags.node),
    sshUser: flags.ssh,
    pool: flags["default-addr-pool"],
    startFirst: flags["start-first"],
    stopFirst: flags["stop-first"],
    anyHost: flags["any-host"],
    newSubnets: flags["new-subnets"],
    discardAnonymousVolumes,
    ...credentialsOf(cli, flags),
  })
}

const listed = (items: ReadonlyArray<string>): string => items.map((item) => ` - ${item}\n`).join("")

async function isAccepted(
  cli: Cli,
  { text, warnings, refusals }: Proposal<unknown>,
  flags: MigrateFlags,
): Promise<boolean> {
  cli.out(`${text}\n${warnings.length > 0 ? `Know before you begin\n${listed(warnings)}\n` : ""}`)
  if (refusals.length > 0) throw new CliError(`In the way\n${listed(refusals)}\nNothing was changed.`)
  if (flags["dry-run"]) return false
  await ask(cli, flags, flags.finish ? noWayBack : "Nothing has been changed yet.")
  return true
}

async function ask(cli: Cli, { yes }: MigrateFlags, warning: string): Promise<void> {
  if (!yes && !(await confirmed(cli, warning))) throw new CliError("\nNothing was changed.")
}

function migrationOf(context: MigrationContext, journal: Journal): Migration {
  const { plan } = journal
  return plan.kind === "swarm" ? swarmMigration(context, plan, journal) : projectMigration(context, plan)
}

async function resume(
  context: MigrationContext,
  journal: Journal,
  flags: MigrateFlags,
  choices: ReadonlyArray<string>,
): Promise<void> {
  const { cli } = context
  const other = choices.find((choice) => !journal.choices.includes(choice))
  if (other !== undefined)
    throw new CliError(`the migration in ${journal.path} has begun without ${other}. For another plan, go --back first`)
  const named = cli.hostOption || cli.env.DOCKER_HOST || cli.env.DOCKER_CONTEXT
  const isSameHost = (a: string, b: string): boolean =>
    namedEndpoint(a, cli.env).host === namedEndpoint(b, cli.env).host
  const manager = journal.plan.kind === "swarm" ? journal.plan.hosts[0] : undefined
  if (named && manager && ![manager.engine, manager.daemon].some((one) => one && isSameHost(one, named)))
    throw new CliError(
      `${journal.path} is the migration of ${manager.engine}: for ${named}, name another file with --state`,
    )
  const migration = migrationOf(context, journal)
  const { steps, finalSteps, daemon } = migration
  cli.out(
    journal.done === steps.length && !journal.isFinishing
      ? `The move to ${daemon} is complete. Only --finish is left.\n`
      : `The migration to ${daemon} has ${journal.done} of ${steps.length + finalSteps.length} steps done, counting those of --finish.\n`,
  )
  if (flags["dry-run"]) return
  if (flags.back && journal.isFinishing) throw new CliError(`${noWayBack} Go on with: ${commandOf(flags)}`)
  if (flags.back)
    await ask(cli, flags, "Services return to what they were before the move. Their volumes stay as they are now.")
  if (flags.finish && !journal.isFinishing) await ask(cli, flags, noWayBack)
  await carryOut(cli, migration, journal, flags)
}

const commandOf = ({ state }: MigrateFlags): string =>
  state === migrateFlags.state.initial ? "drydock migrate" : `drydock migrate --state ${shellWord(state)}`

/** After how many steps to pause. */
function endOf({ steps }: Migration, { until }: MigrateFlags): number {
  const end = until === "" ? steps.length : steps.findLastIndex(({ stacks }) => stacks?.includes(until)) + 1
  if (end === 0) throw new CliError(`--until: there is no stack ${until}`)
  return end
}

async function carryOut(cli: Cli, migration: Migration, journal: Journal, flags: MigrateFlags): Promise<void> {
  const steps = flags.finish || journal.isFinishing ? [...migration.steps, ...migration.finalSteps] : migration.steps
  const end = endOf(migration, flags)
  const command = commandOf(flags)
  const ways = (): string => {
    const forward =
      journal.done < migration.steps.length ? `To go on:    ${command}` : `To finish:   ${command} --finish`
    return journal.isFinishing ? forward : `${forward}\nTo go back:  ${command} --back`
  }
  let result = `Paused after ${flags.until}.\n`
  try {
    if (flags.back) {
      await migration.verify("back")
      await goBack(cli, steps, journal)
      journal.remove()
      return cli.out("The migration is undone, and what it had stopped has been started again.\n")
    }
    if (journal.done < end) await migration.verify("forward")
    await goForward(cli, steps, journal, end)
    if (flags.finish && !journal.isFinishing) {
      const notes = await migration.verify("finish")
      if (notes.length > 0) {
        cli.out(`Know before you finish\n${listed(notes)}`)
        await ask(cli, flags, noWayBack)
      }
      journal.isFinishing = true
      journal.record(journal.done)
    }
    if (journal.isFinishing) await goForward(cli, steps, journal)
    if (journal.done >= migration.steps.length) result = `Moved to Drydock.\n${await migration.checkResult()}`
  } catch (error) {
    throw error instanceof CliError
      ? new CliError(`${withoutAdvice(error.message)}\n\n${ways()}`, error.exitCode)
      : error
  }
  if (journal.isFinishing) journal.remove()
  const { host } = namedEndpoint(migration.daemon, cli.env)
  cli.out(`\n${result}\n   export DOCKER_HOST=${shellWord(host)}\n${migration.advice}\n`)
  if (!journal.isFinishing) cli.out(`\n${ways()}\n`)
}
