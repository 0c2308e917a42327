import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { readProject } from "../../client/compose/read-project.ts"
import { CliError, ifAnswered } from "../../client/errors.ts"
import { Deadline } from "../../client/release/deadline.ts"
import { checkStackName, stackFilter } from "../../client/release/namespace.ts"
import { submitStack } from "../../client/release/submit.ts"
import { linesOf } from "../../client/tasks/output.ts"
import { previewLines } from "../../client/wanted-stack.ts"
import { loadProject } from "../../compose/spec/load.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { changesStack, type ShownStep } from "../../nodes/protocol/release.ts"
import { bool, commaList, list, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { type ChoiceFlags, choiceOf } from "../compose/project.ts"
import { withShortImagesIf } from "../format/short-images.ts"
import { withParts } from "../written.ts"
import { convertForCluster } from "./convert.ts"
import { checkCompat, loadFiles } from "./files.ts"
import { isManual } from "./plan/changes.ts"

export const command = define({
  usage: "[OPTIONS] STACK",
  arity: exactly(1),
  flags: {
    "build-on": text("Engine that builds a project, as in drydock deploy"),
    "no-build": bool("Compare a project as drydock deploy --no-build would deploy it"),
    compat: text('File format: that of docker stack ("swarm") or the Compose Specification ("spec")', {
      initial: "swarm",
    }),
    "compose-file": commaList('Path to a Compose file, or "-" to read from stdin', { short: "c" }),
    "env-file": list("Environment file to read instead of .env with --compat spec"),
    profile: list("Profile to enable with --compat spec"),
    prune: bool("Include the removal of services that are no longer referenced"),
    rotate: bool("Include new versions of changed secrets and configs"),
  },
  examples: [["drydock stack diff -c docker-stack.yml app", "Show the changes; the exit status is 1 if there are any"]],
  async run(cli, { flags, args: [name = ""] }) {
    const namespace = checkStackName(name)
    const choice = { ...flags, file: flags["compose-file"], "project-name": namespace, "project-directory": "" }
    if (await isProject(cli, choice)) {
      const { diffProject } = await import("../deploy/diff.ts")
      return diffProject(cli, choice)
    }

    const loaded = await loadFiles(cli, {
      files: flags["compose-file"],
      command: "deploy",
      compat: checkCompat(flags.compat),
      profiles: flags.profile,
      envFiles: flags["env-file"],
    })
    const specs = await convertForCluster(cli, loaded, namespace)
    const options = { prune: flags.prune, rotate: flags.rotate, resolveImage: "never", preview: "steps" } as const
    const plan = await Deadline.within(cli, 0, (deadline) => submitStack(deadline, specs, options))
    const present = await api.listServices(cli.engine, { filters: [stackFilter(namespace)] })
    const preview = (step: ShownStep) => previewLines(step, [...present.map(({ Spec }) => Spec), ...specs.services])
    const lines: Array<string> = []
    for (const step of plan.Steps.filter(changesStack))
      lines.push(...preview(step), ...manualLines(step), ...(await restartLines(cli, step)))
    lines.push(...plan.Unapplied.map((difference) => `! ${difference}`))
    lines.push(...plan.Refusals.flatMap(({ Message }) => `! a deploy is refused: ${Message}`.split("\n")))
    cli.err(linesOf([...plan.Warnings, ...plan.Steps.filter((step) => !changesStack(step)).flatMap(preview)]))
    if (lines.length === 0) return cli.out(`stack ${namespace}: no changes\n`)
    cli.out(withShortImagesIf(cli.isTerminal, linesOf(lines)))
    throw new CliError("")
  },
})

/**
 * Whether the files are meant for `drydock deploy`: that command has deployed the stack, or a service has a build and
 * no image.
 */
async function isProject(cli: Cli, choice: ChoiceFlags): Promise<boolean> {
  const filters = [stackFilter(choice["project-name"])]
  const services = (await ifAnswered(api.listServices(cli.engine, { filters }))) ?? []
  if (services.some(({ Spec }) => isOfProject(Spec.Labels) || shippedImagesOf(Spec.TaskTemplate).length > 0))
    return true
  // Standard input can be read only once.
  if (choice.file.includes("-")) return false

  // Read silently, because errors and warnings are printed when the files are read again.
  const silent = withParts(cli, { err: () => {} })
  const read = await ifAnswered(readProject(silent, choiceOf(choice), { forSwarm: true }, loadProject))
  if (read === undefined || Result.isFailure(read)) return false
  return [...read.success.project.services.values()].some(({ build, image }) => build && !image)
}

function manualLines(step: ShownStep): ReadonlyArray<string> {
  const paths = (step.Changes ?? []).filter((change) => isManual(step, change)).map(({ path }) => path)
  return paths.length > 0 ? [`    overwrites a manual change of ${paths.join(", ")}`] : []
}

/** Says which tasks an update replaces, and why. */
async function restartLines(cli: Cli, step: ShownStep): Promise<ReadonlyArray<string>> {
  const { Kind, Action, Name, ID = "", Changes: changes = [] } = step
  if (Kind !== "service" || Action !== "update") return []
  const causes = changes.filter((change) => change.restarts).map((change) => change.path)
  if (causes.length === 0) return ["    no task is restarted"]
  const filters = [
    ["service", ID],
    ["desired-state", "running"],
  ] as const
  const tasks = await api.listTasks(cli.engine, { filters })
  const nodes = await api.listNodes(cli.engine)
  const host = (id: string | undefined) =>
    nodes.find((node) => node.ID === id)?.Description?.Hostname ?? id ?? "no node"
  const running = [...tasks]
    .sort((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0))
    .map((task) => `${Name}.${task.Slot ?? host(task.NodeID)} on ${host(task.NodeID)}`)
  const which = running.length === 0 ? "no task runs" : `restarts ${running.join(", ")}`
  return [`    ${which}, because of ${causes.join(", ")}`]
}
