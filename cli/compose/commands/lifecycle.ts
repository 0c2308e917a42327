import { notAService, restartServices } from "../../../client/compose/bring-up.ts"
import { execute } from "../../../client/compose/execute.ts"
import { checkServices, onEach, startServices } from "../../../client/compose/lifecycle.ts"
import { chosenContainers, type OpenProject } from "../../../client/compose/open.ts"
import { allContainers, stateOf } from "../../../client/compose/state.ts"
import { at } from "../../../client/engine-client.ts"
import { ifAnswered } from "../../../client/errors.ts"
import type { Service } from "../../../client/types.ts"
import { planStop } from "../../../compose/engine/plan.ts"
import type { ProjectContainer } from "../../../compose/engine/state.ts"
import { triggeredJobs } from "../../../compose/spec/jobs.ts"
import { hasTriggers } from "../../../core/model/labels/values/triggers.ts"
import { rulesOf } from "../../../core/model/service-kind.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { bool, text } from "../../args/flag.ts"
import { atLeast } from "../../command.ts"
import { composeCommand, orphansFlag, removesOrphans, timeoutFlag, waitFlags } from "../command.ts"
import { askFirst, noteTimeout, refuseFlags, yesFlag } from "../deployed/checks.ts"
import { chosenServices, findDeployed, isStillDeployed, keyOf, serviceNamed } from "../deployed/find.ts"
import { cancelJob } from "../deployed/jobs.ts"
import {
  finishedAmong,
  notePausedSchedules,
  restartDeployed,
  resumeSchedules,
  startDeployed,
  stopDeployed,
  withDependencies,
} from "../deployed/lifecycle.ts"
import { notOnEngine, openNamed, openOnEngine } from "../open.ts"

/**
 * Removes the jobs with triggers from a project, and throws if one is named. A job that a service depends on has left a
 * container, which `start` and `restart` must not run again.
 */
function withoutJobs(opened: OpenProject, named: ReadonlyArray<string>): OpenProject {
  const jobs = triggeredJobs(opened.project)
  const job = named.find((key) => jobs.includes(key))
  if (job !== undefined) throw notAService(job)
  const services = new Map([...opened.project.services].filter(([key]) => !jobs.includes(key)))
  return { ...opened, project: { ...opened.project, services } }
}

export const start = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: waitFlags,
  examples: [["drydock compose start web", "Start the containers of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const deployed = await findDeployed(cli, opened, { starts: true })
    if (deployed) {
      const services = chosenServices(deployed, args)
      const named = args.length > 0 ? services.filter(({ Spec }) => rulesOf(Spec).onStart !== "resume") : []
      const finished = await finishedAmong(cli, named)
      const { noteDifferences } = await import("../deployed/checkout.ts")
      await noteDifferences(cli, deployed, services, "restart")
      notePausedSchedules(cli, deployed, services)
      await startDeployed(cli, deployed, withDependencies(deployed, services), flags["wait-timeout"])
      await resumeSchedules(cli, deployed, services, args.length > 0)
      // A script or a job runs again only if it is named.
      if (finished.length > 0) await restartDeployed(cli, deployed, finished)
      return
    }
    await startServices(cli, withoutJobs(opened, args), args, { wait: flags.wait, waitTimeout: flags["wait-timeout"] })
  },
})

export const stop = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { ...timeoutFlag, ...yesFlag },
  examples: [["drydock compose stop web", "Stop the containers of a service"]],
  async run(cli, { flags, args, changed }) {
    const opened = await openNamed(cli, flags, args)
    const deployed = await findDeployed(cli, opened)
    if (deployed) {
      const services = chosenServices(deployed, args)
      noteTimeout(cli, changed)
      await askFirst(cli, deployed, `stop ${services.map((service) => keyOf(deployed, service)).join(", ")}`, flags.yes)
      return stopDeployed(cli, deployed, services)
    }
    const plan = planStop(opened.project, await chosenContainers(cli, opened, args))
    await execute(cli, opened, plan, { timeout: flags.timeout })
    if (await ifAnswered(isStillDeployed(cli, opened, args)))
      cli.err(
        `Warning: project ${opened.project.name} is also deployed on the cluster. Only its containers on the engine were stopped\n`,
      )
  },
})

export const restart = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: { "no-deps": bool("Don't restart dependent services"), ...timeoutFlag },
  examples: [["drydock compose restart web", "Restart the containers of a service"]],
  async run(cli, { flags, args, changed }) {
    const opened = await openNamed(cli, flags, args)
    const deployed = await findDeployed(cli, opened, { starts: true })
    if (deployed) {
      refuseFlags(changed, ["no-deps"])
      noteTimeout(cli, changed)
      const services = chosenServices(deployed, args)
      const job = args.find((key) => rulesOf(serviceNamed(deployed, key).Spec).onRestart === "leave")
      if (job !== undefined) throw notAService(job)
      const finished = args.length > 0 ? [] : await finishedAmong(cli, services)
      const isMeant = (service: Service): boolean =>
        args.length > 0 || (rulesOf(service.Spec).onRestart === "replace" && !finished.includes(service))
      const { noteDifferences } = await import("../deployed/checkout.ts")
      await noteDifferences(cli, deployed, services.filter(isMeant), "restart")
      notePausedSchedules(cli, deployed)
      return restartDeployed(cli, deployed, services.filter(isMeant))
    }
    checkServices(opened, args)
    await restartServices(
      cli,
      withoutJobs(opened, args),
      { services: args, noDependencies: flags["no-deps"] },
      flags.timeout,
    )
  },
})

export const kill = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    ...orphansFlag,
    signal: text("SIGNAL to send to the container", { short: "s", initial: "SIGKILL" }),
  },
  examples: [["drydock compose kill web", "Kill the containers of a service"]],
  async run(cli, input) {
    const { flags, args } = input
    const opened = await openNamed(cli, flags, args)
    const deployed = await findDeployed(cli, opened)
    if (deployed) {
      const jobs = chosenServices(deployed, args)
      if (args.length === 0 || !jobs.every(({ Spec }) => hasTriggers(Spec))) throw notOnEngine(opened)
      refuseFlags(input.changed, ["signal"])
      for (const job of opened.progress.isDry ? [] : jobs) await cancelJob(cli, job)
      return
    }
    const query = { signal: flags.signal }
    const isMeant = (service: string) =>
      args.length > 0 ? args.includes(service) : opened.project.services.has(service) || removesOrphans(opened, input)
    const containers = (await allContainers(cli, opened.project.name))
      .map(stateOf)
      .filter(({ service, isRunning }) => isRunning && isMeant(service))
    if (containers.length === 0) cli.err("no container to kill")
    await onEach(opened, containers, {
      doing: "Killing",
      done: "Killed",
      act: ({ id }) => cli.engine.post(at("containers", id, "/kill"), { query }),
    })
  },
})

const pauses = (path: "pause" | "unpause", done: string, example: string) =>
  composeCommand({
    usage: "[OPTIONS] [SERVICE...]",
    arity: atLeast(0),
    flags: {},
    examples: [[`drydock compose ${shellWord(path)} web`, example]],
    async run(cli, { flags, args }) {
      const opened = await openOnEngine(cli, flags, args)
      const act = ({ id }: ProjectContainer) => cli.engine.post(at("containers", id, `/${path}`))
      await onEach(
        opened,
        (await chosenContainers(cli, opened, args)).filter(({ isRunning }) => isRunning),
        { done, act },
      )
    },
  })

export const pause = pauses("pause", "Paused", "Pause the containers of a service")
export const unpause = pauses("unpause", "Unpaused", "Resume the containers of a service")
