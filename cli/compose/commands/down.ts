import * as api from "../../../client/api/index.ts"
import { takeDown, takeDownAll } from "../../../client/compose/down.ts"
import { execute } from "../../../client/compose/execute.ts"
import { chosenContainers, type OpenProject } from "../../../client/compose/open.ts"
import { allContainers, isUp, nameOf, serviceOf } from "../../../client/compose/state.ts"
import { CliError } from "../../../client/errors.ts"
import { planned } from "../../../compose/engine/operation.ts"
import { planStop } from "../../../compose/engine/plan.ts"
import { shellWords } from "../../../core/shell-word.ts"
import { bool, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { atLeast } from "../../command.ts"
import { composeCommand, hidden, orphansFlag, removesOrphans, timeoutFlag } from "../command.ts"
import { noteTimeout, refuseFlags, yesFlag } from "../deployed/checks.ts"
import { takeDownDeployed } from "../deployed/down.ts"
import { findDeployed, isStillDeployed } from "../deployed/find.ts"
import { notOnEngine, openNamed, openOnEngine } from "../open.ts"

/**
 * Fails if the project is still deployed. The user may have meant the deployed services, and would think that they are
 * gone.
 */
async function failIfDeployed(cli: Cli, opened: OpenProject, keys: ReadonlyArray<string>): Promise<void> {
  if (!(await isStillDeployed(cli, opened, keys))) return
  const { name } = opened.project
  const left = (await allContainers(cli, name)).map(nameOf)
  const first = left.length > 0 ? `run 'drydock rm --force ${shellWords(left)}', and then ` : "run "
  const command = ["drydock compose down", ...keys].join(" ")
  throw new CliError(
    `project ${name} is still deployed on the cluster: this command was only for its containers on the engine. To remove the deployed services too, ${first}'${command}'`,
  )
}

export const down = composeCommand({
  usage: "[OPTIONS] [SERVICES]",
  arity: atLeast(0),
  flags: {
    "keep-folders": bool(
      "With --volumes, keep a deployed project's data folders, such as ./uploads, without asking. =false deletes them",
    ),
    ...orphansFlag,
    rmi: text(
      'Remove images used by services. "local" remove only images that don\'t have a custom tag ("local"|"all")',
    ),
    ...timeoutFlag,
    ...yesFlag,
    volume: hidden(bool("The same as --volumes")),
    volumes: bool(
      'Remove named volumes declared in the "volumes" section of the Compose file and anonymous volumes attached to containers',
      { short: "v" },
    ),
  },
  examples: [["drydock compose down --volumes", "Remove a project with its data"]],
  async run(cli, input) {
    const { flags, args } = input
    const { rmi, timeout } = flags
    if (rmi !== "" && rmi !== "local" && rmi !== "all")
      throw new CliError(`invalid value for --rmi: ${JSON.stringify(rmi)}`)
    const opened = await openNamed(cli, flags, args)
    const volumes = flags.volumes || flags.volume
    const deployed = await findDeployed(cli, opened, { removes: true, removesVolumes: volumes })
    if (deployed) {
      refuseFlags(input.changed, ["rmi"])
      noteTimeout(cli, input.changed)
      return takeDownDeployed(cli, deployed, {
        keys: args,
        volumes,
        keepFolders: input.changed.has("keep-folders") ? flags["keep-folders"] : undefined,
        yes: flags.yes,
      })
    }
    await takeDown(cli, opened, { services: args, rmi, timeout, volumes, withOrphans: removesOrphans(opened, input) })
    await failIfDeployed(cli, opened, args)
  },
})

export const rm = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    all: hidden(bool("Has no effect", { short: "a" })),
    force: bool("Don't ask to confirm removal", { short: "f" }),
    stop: bool("Stop the containers, if required, before removing", { short: "s" }),
    volumes: bool("Remove any anonymous volumes attached to containers", { short: "v" }),
  },
  examples: [["drydock compose rm --stop web", "Remove the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    if (await findDeployed(cli, opened, { removes: true })) throw notOnEngine(opened)
    const all = await chosenContainers(cli, opened, args)
    if (flags.stop) await execute(cli, opened, planStop(opened.project, all))
    const chosen = all.filter(({ isRunning }) => flags.stop || !isRunning)
    if (chosen.length === 0) {
      cli.err("No stopped containers\n")
      return failIfDeployed(cli, opened, args)
    }
    const question = `Going to remove ${chosen.map(({ name }) => name).join(", ")}`
    if (flags.force) cli.out(`${question}\n`)
    else if (!(await cli.confirm(question))) return
    const plan = planned((add) =>
      chosen.map(({ name, id }) => add(name, { op: "remove", name, id, volumes: flags.volumes })),
    )
    await execute(cli, opened, plan)
    await failIfDeployed(cli, opened, args)
  },
})

export const wait = composeCommand({
  usage: "SERVICE [SERVICE...] [OPTIONS]",
  arity: atLeast(1),
  flags: { "down-project": bool("Drops project when the first container stops") },
  examples: [["drydock compose wait migrate", "Wait until a service has exited"]],
  async run(cli, { flags, args }) {
    const opened = await openOnEngine(cli, flags, args)
    const { project } = opened
    const running = (await allContainers(cli, project.name)).filter(
      (container) => args.includes(serviceOf(container)) && isUp(container.State),
    )
    if (running.length === 0) throw new CliError(`no containers for project ${JSON.stringify(project.name)}`)
    const end = async ({ Id }: (typeof running)[number]): Promise<number> => {
      const { StatusCode } = await api.waitForContainer(cli.engine, Id)
      cli.out(`container ${JSON.stringify(Id)} exited with status code ${StatusCode}\n`)
      return StatusCode
    }
    const ends = running.map(end)
    const codes = flags["down-project"] ? [await Promise.race(ends)] : await Promise.all(ends)
    if (flags["down-project"]) {
      await takeDownAll(cli, opened)
      await Promise.allSettled(ends)
    }
    const code = codes.find((exitCode) => exitCode !== 0)
    if (code !== undefined) throw new CliError("", code)
  },
})
