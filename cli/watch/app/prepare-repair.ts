import * as api from "../../../client/api/index.ts"
import { at, type Engine, engineNow } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { findVolume } from "../../../client/volumes.ts"
import { nodeName } from "../../../core/model/node.ts"
import type { Repair, RepairAction } from "../../../nodes/protocol/problem.ts"
import { changeLine } from "../../history/format.ts"
import { consequences } from "../../volume/use.ts"
import { fetchStatus } from "../fetch.ts"
import { type PreparedChange, prepareChange, prepareUpdate } from "./prepare-change.ts"

/**
 * Prepares the command that repairs a problem. The dry run starts with the command, because the prompt may be too short
 * to show it.
 */
export async function prepareRepair(engine: Engine, { Command, Action }: Repair): Promise<PreparedChange> {
  const prepared = await prepareAction(engine, Action)
  return {
    lines: [`$ ${Command}`, ...prepared.lines],
    async apply(current) {
      // Whether a command is safe depends on more than its object: the node with the data may have gone meanwhile.
      const { problems } = await fetchStatus(current, "the manager")
      if (!problems.some(({ Repair }) => Repair?.Command === Command))
        throw new CliError("nothing was done: the problem has changed since the dry run")
      await prepared.apply(current)
    },
  }
}

const named = (name: string) => ({ id: name, name })

async function prepareAction(engine: Engine, action: RepairAction): Promise<PreparedChange> {
  switch (action.Type) {
    case "activate-node":
      return prepareChange(engine, { type: "availability", to: "active", ...named(action.Node) })
    case "remove-node":
      return prepareChange(engine, { type: "remove", kind: "nodes", ...named(action.Node) })
    case "restart-service":
      return prepareChange(engine, { type: "restart", ...named(action.Service) })
    case "roll-back-stack":
      return prepareChange(engine, { type: "stack rollback", to: action.Release, ...named(action.Stack) })
    case "roll-back-service":
      return prepareRevision(engine, action.Service, action.Revision)
    case "label-node":
      return prepareLabels(engine, action.Node, action.Labels)
    case "use-volume":
      return prepareCopy(engine, action.Volume, action.Node)
    case "start-hosts": {
      const paths = action.Hosts.map((host) => at("drydock/machines", host, "/start"))
      return simulated(`${action.Hosts.join(" and ")} would start with the data on disk.`, paths)
    }
    case "start-engine": {
      const path = at("drydock/machines", action.Host, "/fail")
      return simulated(`The engine of ${action.Host} would answer again.`, [path], { Fault: "engine-up" })
    }
    case "reconnect-hosts":
      return simulated("All machines would reach each other again.", ["/drydock/network/heal"])
    default:
      throw new CliError("This release of drydock has no dry run for that command. Run it in a shell.")
  }
}

const simulated = (line: string, paths: ReadonlyArray<string>, body?: object): PreparedChange => ({
  lines: [line],
  async apply(engine) {
    for (const path of paths) await engine.post(path, { ...(body && { body }) })
  },
})

async function prepareRevision(engine: Engine, service: string, revision: number): Promise<PreparedChange> {
  const read = (from: Engine) => api.inspectService(from, service)
  const before = await read(engine)
  const { Events } = await api.listHistory(engine, { query: { service: before.ID } })
  const undone = Events.filter(({ Revision = 0 }) => Revision > revision).flatMap(({ Changes = [] }) => Changes)
  const notes = undone.map((change) => `Undoes ${changeLine(change)}`)

  const path = at("drydock/services", before.ID, "/rollback")
  return prepareUpdate(engine, { path, before, read, body: undefined, query: { to: String(revision) }, notes })
}

async function prepareLabels(
  engine: Engine,
  node: string,
  labels: Readonly<Record<string, string>>,
): Promise<PreparedChange> {
  const read = (from: Engine) => api.inspectNode(from, node)
  const before = await read(engine)
  const body = { ...before.Spec, Labels: { ...before.Spec.Labels, ...labels } }
  return prepareUpdate(engine, { path: at("nodes", before.ID, "/update"), before, read, body, notes: [] })
}

async function prepareCopy(engine: Engine, name: string, reference: string): Promise<PreparedChange> {
  const volume = await findVolume({ engine }, name)
  const node = await api.inspectNode(engine, reference)
  const warnings = volume ? consequences(volume, nodeName(node), false, engineNow({ engine, now: Date.now })) : []
  return {
    lines: [...warnings.map((warning) => ({ warning })), `Its tasks would start on ${nodeName(node)}.`],
    async apply(current) {
      await current.post(at("drydock/volumes", name, "/use"), { query: { node: node.ID } })
    },
  }
}
