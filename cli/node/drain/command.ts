import * as api from "../../../client/api/index.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, isUnknownRoute } from "../../../client/errors.ts"
import { withHint } from "../../../client/name-hint.ts"
import { nodeReference } from "../../../client/node-reference.ts"
import { Deadline } from "../../../client/release/deadline.ts"
import type { Node } from "../../../client/types.ts"
import { minutes, nanosToMillis } from "../../../core/instant.ts"
import { replicasOf } from "../../../core/model/defaults.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import { nodeName } from "../../../core/model/node.ts"
import { commandLine } from "../../../core/shell-word.ts"
import { shownLine } from "../../../core/shown-text.ts"
import { mayBeLeft } from "../../../scheduler/data/moves.ts"
import type { LeftBehind, Plan } from "../../../scheduler/plan/plan.ts"
import { bool, duration } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { command as define, exactly } from "../../command.ts"
import { confirmed } from "../../confirm.ts"
import { recording } from "../../planning/recording.ts"
import { consequenceLines, leftBehindLines, leftFolderLines, planLines, renderPlan } from "../../planning/show.ts"
import { inSequence } from "../in-sequence.ts"
import { dataLeftOn, idleVolumesOn } from "../volumes-left.ts"
import { beforeDrain, followDrain } from "./follow.ts"
import type { DrainProgress, Progress } from "./progress.ts"
import { pullOnTargets } from "./pulls.ts"
import { verdictOf } from "./verdict.ts"

const defaultTimeout_ms = minutes(30)

const withoutData = "Nothing was changed, because a task would start without its data."

const forceAdvice = "To let it start on an empty volume, pass --force."

export const command = define({
  usage: "[OPTIONS] self|NODE",
  arity: exactly(1),
  flags: {
    "dry-run": bool("Only show the plan"),
    force: bool("Do not pull first, nor ask when data would be left behind or a task would find no node", {
      short: "f",
    }),
    timeout: duration("How long to pull and to follow the drain; 0 for no limit (default 30m)"),
  },
  examples: [
    ["drydock node drain worker1", "Move all tasks off worker1, and wait. It may reboot after exit code 0 or 8"],
    ["drydock node drain --dry-run worker1", "Show what would move, and what data would stay behind"],
  ],
  async run(cli, { flags, args }) {
    if ((flags.timeout ?? 0) < 0) throw new CliError("--timeout must not be negative")
    const reference = await nodeReference(cli.engine, args[0] ?? "")
    const node = await withHint(cli.engine, reference, "node", api.inspectNode(cli.engine, reference))
    const plan = await inSequence(cli, node, planDrain)
    const idle = plan ? await idleVolumesOn(cli, node) : []
    if (flags["dry-run"] && plan) return cli.out(renderPlan(plan) + idle.map((line) => `${shownLine(line)}\n`).join(""))
    // Only volumes that are left behind lead to a question or a refusal. Folders just get a line, because all nodes may
    // share one.
    const { volumes: leftBehind, folders } = plan
      ? { volumes: [...leftBehindLines(plan), ...idle], folders: leftFolderLines(plan) }
      : await dataLeftOn(cli, node.ID, nodeName(node))
    const mayAsk = !flags.force && cli.console?.isTerminal
    const refusal = leftBehind.length > 0 && !flags.force && !mayAsk ? await refusalInScript(cli, plan) : undefined

    const timeout_ms = flags.timeout === undefined ? defaultTimeout_ms : nanosToMillis(flags.timeout)
    const start = cli.now()
    const pulled =
      plan && !flags.force && !refusal
        ? await Deadline.within(cli, timeout_ms, (deadline) => pullOnTargets(deadline, node, plan))
        : plan
    const left_ms = (timeout_ms || Number.POSITIVE_INFINITY) - (cli.now() - start)

    const asks = mayAsk && (leftBehind.length > 0 || (pulled?.Unplaced.length ?? 0) > 0)
    const unplanned = ["This is Docker's swarm, which shows no plan and stops all of the node's tasks at once."]
    // A drain that goes ahead reports each move when it happens, so only a question or a refusal lists the steps.
    const expected = pulled && (asks || refusal ? planLines(pulled) : consequenceLines(pulled, "will"))
    print(cli, expected ? [...expected, ...idle] : [...unplanned, ...leftBehind, ...folders])
    if (flags["dry-run"]) return

    if (asks && !(await confirmed(cli, ""))) throw new CliError("Nothing was changed.")
    if (refusal) throw new CliError(refusal)

    // Read the node again, because it may have changed while the question was open.
    const current = await api.inspectNode(cli.engine, node.ID)
    const drain = await beforeDrain(cli, current)
    if (current.Spec.Availability !== "drain") await inSequence(cli, current, setDrain)
    print(cli, [`Draining ${nodeName(node)}`])
    const result = await followDrain(cli, node, drain, left_ms)
    const done = plan && asHappened(plan, drain)
    const warnings = done ? [...leftBehindLines(done), ...idle, ...leftFolderLines(done)] : [...leftBehind, ...folders]
    const { line, exitCode } = verdictOf(nodeName(node), result, drain.replicas)
    if (exitCode !== 1) for (const warning of warnings) cli.err(`Warning: ${shownLine(warning)}\n`)
    if (exitCode === 0) return print(cli, [line])
    throw new CliError([...result.open, ...undoLines(node, result), line].map(shownLine).join("\n"), exitCode)
  },
})

/**
 * Updates the plan with the nodes that the tasks really went to. The scheduler chooses at random among equally good
 * nodes, so these may differ from the plan.
 */
function asHappened(plan: Plan, drain: DrainProgress): Plan {
  const placed = <A extends Omit<LeftBehind, "Volume">>(one: A): A => ({
    ...one,
    Node: drain.nodeOf(one.Service, one.Slot) ?? one.Node,
  })
  const { LeftBehind = [], LeftFolders = [] } = plan
  return { ...plan, LeftBehind: LeftBehind.map(placed), LeftFolders: LeftFolders.map(placed) }
}

/**
 * Returns why a drain that leaves volumes behind is refused when nobody can be asked. Leaving them is harmless only if
 * no task uses them, or if each node is meant to have its own.
 */
async function refusalInScript(cli: Cli, plan: Plan | undefined): Promise<string | undefined> {
  if (plan === undefined) return `${withoutData}\n${forceAdvice}`

  for (const { Service, Slot, Volume } of plan.LeftBehind ?? []) {
    const { Spec } = await api.inspectService(cli.engine, Service)
    if (mayBeLeft(Spec, Slot, Volume)) continue
    const toMove = `To move its data with it, give ${Service} the label ${volumeLabel}=follow.`
    const isSingle = Spec.Mode?.Replicated !== undefined && replicasOf(Spec) === 1
    return [withoutData, ...(isSingle ? [toMove] : []), forceAdvice].map(shownLine).join("\n")
  }
  return undefined
}

const print = (cli: Cli, lines: ReadonlyArray<string>): void => cli.out(`${lines.map(shownLine).join("\n")}\n`)

const setDrain = (cli: Cli, { ID, Version, Spec }: Node): Promise<unknown> =>
  cli.engine.post(at("nodes", ID, "/update"), {
    query: { version: Version.Index },
    body: { ...Spec, Availability: "drain" },
  })

/** Asks for the plan of a drain. Returns undefined on Docker's swarm. */
async function planDrain(cli: Cli, node: Node): Promise<Plan | undefined> {
  const dryRun = recording(cli)
  await setDrain(dryRun.cli, node)
  try {
    return await api.planChanges(cli.engine, { body: { Changes: dryRun.changes } })
  } catch (error) {
    if (isUnknownRoute(error)) return undefined
    throw error
  }
}

/** How to undo a drain that has left a replica or a volume without a node. */
const undoLines = (node: Node, { outcome }: Progress): ReadonlyArray<string> =>
  outcome && outcome.type !== "cancelled"
    ? [`To use the node again: ${commandLine(["node", "activate"], nodeName(node))}`]
    : []
