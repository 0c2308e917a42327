import { bringUp, createProject } from "../../../client/compose/bring-up.ts"
import { isTrue } from "../../../client/compose/environment.ts"
import { execute } from "../../../client/compose/execute.ts"
import { runInForeground } from "../../../client/compose/foreground.ts"
import { deadlineIn } from "../../../client/compose/wait-for.ts"
import { CliError } from "../../../client/errors.ts"
import { interruptible } from "../../../client/interruptible.ts"
import { planReadiness } from "../../../compose/engine/plan.ts"
import { mapServices, type Selection, selectedServices } from "../../../compose/engine/project.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { bool, type FlagValues, int, list, text } from "../../args/flag.ts"
import { atLeast } from "../../command.ts"
import { composeCommand, orphansFlag, refuseTogether, removesOrphans, waitFlags } from "../command.ts"
import { refuseSecondCopy } from "../deployed/find.ts"
import { openProject } from "../open.ts"
import { LogPrinter } from "../output.ts"

/** The options that `up` and `create` share. */
const upFlags = {
  build: bool("Build images before starting containers"),
  "force-recreate": bool("Recreate containers even if their configuration and image haven't changed"),
  "no-build": bool("Don't build an image, even if it's policy"),
  "no-recreate": bool("If containers already exist, don't recreate them. Incompatible with --force-recreate."),
  pull: text('Pull image before running ("always"|"missing"|"never")'),
  "quiet-pull": bool("Pull without printing progress information"),
  ...orphansFlag,
  scale: list("Scale SERVICE to NUM instances. Overrides the scale setting in the Compose file if present."),
  yes: bool('Assume "yes" as answer to all prompts and run non-interactively', { short: "y" }),
} as const

function checkUpFlags(flags: FlagValues<typeof upFlags>): void {
  refuseTogether(flags, [
    ["build", "no-build"],
    ["force-recreate", "no-recreate"],
  ])
}

const ownFlags = {
  "abort-on-container-exit": bool("Stops all containers if any container was stopped. Incompatible with -d"),
  "abort-on-container-failure": bool("Stops all containers if any container exited with failure. Incompatible with -d"),
  "always-recreate-deps": bool("Recreate dependent containers. Incompatible with --no-recreate."),
  attach: list("Restrict attaching to the specified services. Incompatible with --attach-dependencies."),
  "attach-dependencies": bool("Automatically attach to log output of dependent services"),
  detach: bool("Detached mode: Run containers in the background", { short: "d" }),
  "exit-code-from": text("Return the exit code of the selected service container. Implies --abort-on-container-exit"),
  menu: bool("Has no effect: there is no interactive menu"),
  "quiet-build": bool("Suppress the build output"),
  "no-attach": list("Do not attach (stream logs) to the specified services"),
  "no-color": bool("Produce monochrome output"),
  "no-deps": bool("Don't start linked services"),
  "no-log-prefix": bool("Don't print prefix in logs"),
  "no-start": bool("Don't start the services after creating them"),
  "renew-anon-volumes": bool("Recreate anonymous volumes instead of retrieving data from the previous containers", {
    short: "V",
  }),
  timeout: { ...int("Use this timeout in seconds for container shutdown"), short: "t" },
  timestamps: bool("Show timestamps"),
  ...waitFlags,
  watch: bool("Watch source code and rebuild/refresh containers when files are updated.", { short: "w" }),
  ...upFlags,
}

type Flags = FlagValues<typeof ownFlags>

function checkFlags(flags: Flags): void {
  const {
    "abort-on-container-exit": onExit,
    "abort-on-container-failure": onFailure,
    "attach-dependencies": dependencies,
  } = flags
  if (onExit && onFailure)
    throw new CliError("--abort-on-container-failure cannot be combined with --abort-on-container-exit")
  const isAttached = onExit || flags["exit-code-from"] !== "" || dependencies || flags.attach.length > 0
  if (flags.wait && isAttached)
    throw new CliError("--wait cannot be combined with --abort-on-container-exit, --attach or --attach-dependencies")
  if ((flags.wait || flags.detach) && (isAttached || onFailure || flags.watch))
    throw new CliError(
      `--${flags.wait ? "wait" : "detach"} cannot be combined with --abort-on-container-exit, --abort-on-container-failure, --attach, --attach-dependencies or --watch`,
    )
  if (dependencies && flags.attach.length > 0) throw new CliError("cannot combine --attach and --attach-dependencies")
  refuseTogether(flags, [
    ["no-recreate", "renew-anon-volumes"],
    ["always-recreate-deps", "no-recreate"],
    ["no-build", "watch"],
  ])
}

/** The services whose output is shown. Throws CliError if an option names one that is not started. */
function attachedServices(project: Project, selection: Selection, flags: Flags): ReadonlyArray<string> {
  const chosen = selectedServices(project, selection)
  const from = flags["exit-code-from"]
  if (from !== "" && !chosen.includes(from)) throw new CliError(`no such service: ${from}: not found`)
  const others = flags.attach.filter((key) => !chosen.includes(key))
  if (others.length > 0) throw new CliError(`cannot attach to services not included in up: ${others.join(", ")}`)
  const usual = selection.services.length > 0 && !flags["attach-dependencies"] ? selection.services : chosen
  const wanted =
    flags.attach.length > 0 ? flags.attach : usual.filter((key) => project.services.get(key)?.attach !== false)
  return wanted.filter((key) => !flags["no-attach"].includes(key))
}

export const up = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: ownFlags,
  examples: [
    ["drydock compose up --detach", "Create and start the project in the current directory"],
    ["drydock compose up --dry-run", "Show what would be done, and do nothing"],
  ],
  async run(cli, input) {
    const { flags, args: services } = input
    const { timeout, timestamps, "exit-code-from": exitCodeFrom, "quiet-build": quietBuild } = flags
    checkFlags(flags)

    const opened = await openProject(cli, flags, services)
    await refuseSecondCopy(cli, opened)
    const { project, progress, env } = opened
    const removes = removesOrphans(opened, input)
    if (removes && isTrue(env.COMPOSE_IGNORE_ORPHANS))
      throw new CliError("cannot combine COMPOSE_IGNORE_ORPHANS and --remove-orphans")
    if (project.services.size === 0 && !flags["all-resources"]) throw new CliError("no service selected")

    const selection = { services, noDependencies: flags["no-deps"] }
    const attached = attachedServices(project, selection, flags)
    const watcher = flags.watch ? await import("../../../client/compose/watch.ts") : undefined
    checkUpFlags(flags)

    const created = await createProject(
      cli,
      opened,
      { ...flags, "remove-orphans": removes },
      {
        ...selection,
        timeout,
        quietBuild,
        renewVolumes: flags["renew-anon-volumes"],
        recreateDependencies: flags["always-recreate-deps"] ? "always" : "changed",
      },
    )
    if (flags["no-start"]) return
    const deadline = () => deadlineIn(cli, flags["wait-timeout"])
    if (flags.detach || flags.wait || progress.isDry) {
      await execute(cli, created, created.starts, { deadline: deadline() })
      if (flags.wait) await execute(cli, created, planReadiness(created.project), { deadline: deadline() })
      return
    }

    const style = {
      timestamps,
      noPrefix: flags["no-log-prefix"],
      hasColours: progress.hasColours && !flags["no-color"],
    }
    const onExit = flags["abort-on-container-exit"] || exitCodeFrom !== "" ? "exit" : undefined
    await runInForeground(cli, created, {
      services,
      attached,
      timeout,
      exitCodeFrom,
      deadline: deadline(),
      printerFor: (containers) => new LogPrinter(cli, created.project, containers, style),
      abortOn: flags["abort-on-container-failure"] ? "failure" : onExit,
      meanwhile: watcher?.projectWatcher(cli, created, { quiet: quietBuild, prune: false }),
    })
  },
})

export const create = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: upFlags,
  examples: [["drydock compose create", "Create the containers of a project, and start none"]],
  async run(cli, { flags, args }) {
    const opened = await openProject(cli, flags, args)
    await refuseSecondCopy(cli, opened)
    checkUpFlags(flags)
    await createProject(cli, opened, flags, { services: args })
  },
})

export const scale = composeCommand({
  usage: "[SERVICE=REPLICAS...]",
  arity: atLeast(1),
  flags: { "no-deps": bool("Don't start linked services") },
  examples: [["drydock compose scale web=3", "Run three containers of a service"]],
  async run(cli, { flags, args }) {
    const bad = args.find((pair) => !/^[^=]+=\d+$/.test(pair))
    if (bad !== undefined)
      throw new CliError(
        `invalid scale specifier: ${bad.includes("=") ? "can't parse replica value as int: " : ""}${bad}`,
      )
    const services = args.map((pair) => pair.replace(/=.*/, ""))
    const opened = await openProject(cli, flags, services)
    await refuseSecondCopy(cli, opened)
    await bringUp(cli, opened, { scale: args }, { services, noDependencies: flags["no-deps"] })
  },
})

export const watch = composeCommand({
  usage: "[SERVICE...]",
  arity: atLeast(0),
  flags: {
    "no-up": bool("Do not build & start services before watching"),
    prune: bool("Prune dangling images on rebuild", { initial: true }),
    quiet: bool("hide build output"),
  },
  examples: [["drydock compose watch web", "Sync or rebuild a service when its sources change"]],
  async run(cli, { flags, args }) {
    const opened = await openProject(cli, flags, args)
    await refuseSecondCopy(cli, opened)
    const watcher = (await import("../../../client/compose/watch.ts")).projectWatcher(cli, opened, flags)
    const project = mapServices(opened.project, (service) =>
      service.build && service.develop ? { ...service, pull_policy: "build" } : service,
    )
    if (!flags["no-up"])
      await bringUp(
        cli,
        { ...opened, project },
        { "quiet-pull": flags.quiet },
        { services: args, recreateDependencies: "never" },
      )
    if (!opened.progress.isDry) await interruptible(cli, watcher)
  },
})
