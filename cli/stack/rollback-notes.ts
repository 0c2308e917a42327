// What a deploy says about a later rollback of its jobs.

import * as api from "../../client/api/index.ts"
import type { Node } from "../../client/types.ts"
import { releaseFor, supports } from "../../core/model/features.ts"
import { rollbackChoiceOf, rollbackLabel } from "../../core/model/labels/rollback-label.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope } from "../../core/model/stack.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import type { Cli } from "../cli.ts"
import type { Row } from "./plan/rows.ts"

export interface DeployedJobs {
  readonly namespace: string
  readonly services: ReadonlyArray<ServiceSpec>
}

/** Returns the rows about a later rollback. With `isComplete`, they also repeat what earlier deploys have said. */
export function rollbackRows(
  { namespace, services }: DeployedJobs,
  { RollbackNotes = [] }: Pick<Deployed, "RollbackNotes">,
  nodes: ReadonlyArray<Node>,
  isComplete: boolean,
): ReadonlyArray<Row> {
  const notes = RollbackNotes.filter(({ IsNew }) => IsNew || isComplete)
  const rows = notes.map(({ Service, Text }): Row => ["rollback", `${descope(namespace, Service)}: ${Text}`])

  // Any manager may be the leader at the time of a rollback.
  const older = services.some(rollbackChoiceOf) ? nodes.filter(isOlderManager) : []
  if (older.length === 0) return rows
  const names = older.map(({ Description }) => Description.Hostname).join(", ")
  return [
    ...rows,
    ["warning", `a leader before ${releaseFor("rollback-label")} ignores ${rollbackLabel}. Upgrade ${names}`],
  ]
}

const isOlderManager = (node: Node): boolean => node.Spec.Role === "manager" && !supports(node, "rollback-label")

/** The notes of `rollbackRows` as lines, for `stack deploy`, which prints no plan. */
export async function rollbackNoteLines(
  cli: Cli,
  specs: DeployedJobs,
  deployed: Deployed,
  isComplete: boolean,
): Promise<ReadonlyArray<string>> {
  // The release is committed, so a failed request must not end the command.
  const nodes = specs.services.some(rollbackChoiceOf) ? await api.listNodes(cli.engine).catch(() => []) : []
  return rollbackRows(specs, deployed, nodes, isComplete).map(([topic, text]) =>
    topic === "warning" ? `Warning: ${text}` : text,
  )
}
