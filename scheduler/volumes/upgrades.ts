// Completes the volume records that earlier releases have stored.

import { newId } from "../../core/id.ts"
import { releaseOf } from "../../core/model/features.ts"
import type { Node } from "../../core/model/node.ts"
import type { Applied } from "../../core/store/change.ts"
import type { CycleInput } from "../loop.ts"
import { changeVolume } from "./records.ts"

/** Whether these changes upgrade a store from before format 3, whose volume records lack the starts of tasks. */
export const isStoreUpgrade = (changes: ReadonlyArray<Applied>): boolean =>
  changes.some(({ table, before }) => table === "clusters" && (before?.StoreFormat ?? 1) < 3)

/** Whether these changes bring a node that may answer `askForShare`: one that has returned or was upgraded. */
export const hasNodeToAsk = (changes: ReadonlyArray<Applied>): boolean =>
  changes.some(({ table, before, after }) => table === "nodes" && after && hasReturnedOrUpgraded(before, after))

const hasReturnedOrUpgraded = (before: Node | undefined, after: Node): boolean =>
  after.Status.State === "ready" && (before?.Status.State !== "ready" || releaseOf(before) !== releaseOf(after))

/**
 * Queries the nodes for the network share behind an external volume, if its record lacks one. Releases before 0.12.0
 * neither reported nor stored it.
 */
export function askForShare({ tx, random }: Pick<CycleInput, "tx" | "random">, name: string): void {
  const { NotLocal, Share, Query, Unconfirmed } = tx.get("volumes", name) ?? {}
  if (NotLocal && !Share && !Query && !Unconfirmed) changeVolume(tx, name, { Query: { ID: newId(random), Of: "all" } })
}
