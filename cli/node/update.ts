import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, ifAnswered, ResponseError } from "../../client/errors.ts"
import { nameHint, withHint } from "../../client/name-hint.ts"
import { linesOf } from "../../client/tasks/output.ts"
import type { Node } from "../../client/types.ts"
import type { NodeSpec } from "../../core/model/index.ts"
import { availabilities } from "../../core/model/node.ts"
import { isCrowding, problemLines } from "../../nodes/protocol/problem.ts"
import { bool, list, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define, exactly } from "../command.ts"
import { recording } from "../planning/recording.ts"
import { showPlanOf } from "../planning/show.ts"
import { toMap } from "../service/options/key-value.ts"
import { fetchStatus } from "../watch/fetch.ts"
import { inSequence } from "./in-sequence.ts"
import { dataLeftOn } from "./volumes-left.ts"

/**
 * Updates the specs of several nodes in turn, stopping at the first error. Skips nodes for which `edit` returns no
 * spec.
 */
async function changeNodes(
  cli: Cli,
  names: ReadonlyArray<string>,
  edit: (node: Node) => NodeSpec | undefined,
  done: (name: string) => string,
): Promise<void> {
  for (const name of names) {
    const found = await withHint(cli.engine, name, "node", api.inspectNode(cli.engine, name))
    await inSequence(cli, found, async (_, node) => {
      const spec = edit(node)
      if (spec === undefined) return
      await cli.engine.post(at("nodes", node.ID, "/update"), { query: { version: node.Version.Index }, body: spec })
      cli.out(`${done(name)}\n`)
    })
  }
}

/** The hint for a word such as "paused" or "drained". */
function availabilityHint(text: string): string {
  const word = text.toLowerCase()
  const meant = availabilities.find((known) => word !== known && word.startsWith(known.slice(0, -1)))
  return meant ? `\nDid you mean ${meant}?` : nameHint(word, availabilities)
}

const flags = {
  availability: text('Availability of the node ("active", "pause", "drain")'),
  "label-add": list('Add or update a node label ("key=value")'),
  "label-rm": list("Remove a node label if exists"),
  "dry-run": bool("Only show the effects"),
  role: text('Role of the node ("worker", "manager")'),
}

export const update = define({
  usage: "[OPTIONS] NODE",
  arity: exactly(1),
  flags,
  examples: [
    ["drydock node update --availability drain worker1", "Move all tasks to other nodes"],
    [
      "drydock node update --availability drain --dry-run worker1",
      "Show which tasks would move, and which would not fit",
    ],
    ["drydock node update --label-add zone=a worker1", "Add a label for placement constraints"],
  ],
  async run(cli, { flags, changed, args }) {
    const edit = (node: Node): NodeSpec => {
      const labels = { ...node.Spec.Labels, ...toMap(flags["label-add"]) }
      for (const key of flags["label-rm"]) {
        if (labels[key] === undefined) throw new CliError(`key ${key} doesn't exist in node's labels`)
        delete labels[key]
      }
      return {
        ...node.Spec,
        Labels: labels,
        // The engine validates these values.
        ...(changed.has("role") && { Role: flags.role as NodeSpec["Role"] }),
        ...(changed.has("availability") && { Availability: flags.availability as NodeSpec["Availability"] }),
      }
    }
    if (!flags["dry-run"]) {
      const left = flags.availability === "drain" ? await dataLeftOn(cli, args[0] ?? "") : undefined
      await changeNodes(cli, args, edit, (name) => name).catch((error: unknown) => {
        // Docker's message for an unknown availability does not list the valid ones.
        if (error instanceof ResponseError && error.status === 400)
          error.message += availabilityHint(flags.availability)
        throw error
      })
      for (const line of left ? [...left.volumes, ...left.folders] : []) cli.err(`${line}\n`)
      return
    }
    const plan = recording(cli)
    await changeNodes(plan.cli, args, edit, (name) => name)
    return showPlanOf(cli, plan)
  },
})

const setAvailability = (cli: Cli, names: ReadonlyArray<string>, Availability: "pause" | "active"): Promise<void> =>
  changeNodes(
    cli,
    names,
    ({ Spec }) => ({ ...Spec, Availability }),
    (name) => `Node ${name} is ${Availability === "pause" ? "paused" : "active"}.`,
  )

export const pause = define({
  usage: "NODE [NODE...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock node pause worker1", "Keep new tasks off a node"]],
  run: (cli, { args }) => setAvailability(cli, args, "pause"),
})

export const activate = define({
  usage: "NODE [NODE...]",
  arity: atLeast(1),
  flags: {},
  examples: [
    ["drydock node activate worker1", "End a node's maintenance. Tasks that have left it stay where they are"],
  ],
  async run(cli, { args }) {
    await setAvailability(cli, args, "active")
    // Docker's swarm has no status, and the node is active whether or not this request is answered.
    const status = await ifAnswered(fetchStatus(cli.engine, cli.host))
    cli.err(linesOf(status?.problems.filter(isCrowding).flatMap(problemLines) ?? []))
  },
})

export const promote = define({
  usage: "NODE [NODE...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock node promote worker1", "Promote a worker to a manager"]],
  run: (cli, { args }) =>
    changeNodes(
      cli,
      args,
      (node) => {
        if (node.Spec.Role !== "manager") return { ...node.Spec, Role: "manager" }
        cli.out(`Node ${node.ID} is already a manager.\n`)
        return undefined
      },
      (name) => `Node ${name} promoted to a manager in the swarm.`,
    ),
})

export const demote = define({
  usage: "NODE [NODE...]",
  arity: atLeast(1),
  flags: {},
  examples: [["drydock node demote manager3", "Demote a manager to a worker"]],
  run: (cli, { args }) =>
    changeNodes(
      cli,
      args,
      (node) => {
        if (node.Spec.Role !== "worker") return { ...node.Spec, Role: "worker" }
        cli.out(`Node ${node.ID} is already a worker.\n`)
        return undefined
      },
      (name) => `Manager ${name} demoted in the swarm.`,
    ),
})
