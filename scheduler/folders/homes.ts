// Updates a replica's folder home, the record of its host folders, when its task starts. The rules are in rules.ts.

import {
  compareFolders,
  type FolderDoubt,
  type FolderFacts,
  type FolderHome,
  haveSameIdentity,
  isBlank,
} from "../../core/model/data/folders.ts"
import { replicasOf } from "../../core/model/defaults.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { mayStartEmpty } from "./emptied.ts"
import {
  expectsFiles,
  type FolderUse,
  factsOn,
  filledHome,
  folderHomeOf,
  foldersOfTask,
  hadLastingFiles,
  homeFacts,
  isChosenFor,
  mountingSpec,
  obstacleOn,
  runsAlone,
  scriptedFoldersOf,
  stateOn,
} from "./rules.ts"

interface Start {
  readonly reader: Reader
  readonly task: Task
  readonly nodeId: string
  readonly before: FolderHome | undefined
}

/** The record of a replica whose task has come to run on this node. */
export function homeAfterStart(reader: Reader, task: Task, nodeId: string): FolderHome {
  const before = folderHomeOf(reader, task)
  const start = { reader, task, nodeId, before }
  const uses = foldersOfTask(reader, task)
  const pathsWhere = (test: (use: FolderUse) => boolean) => uses.filter(test).map(({ folder }) => folder)
  function byPath<A>(read: (start: Start, use: FolderUse) => A | undefined): Record<string, A> {
    const entries = uses.map((use) => [use.folder, read(start, use)] as const)
    return Object.fromEntries(entries.flatMap(([path, value]) => (value === undefined ? [] : [[path, value]])))
  }

  const scripted = scriptedFoldersOf(reader, task)
  const StartedOnFiles = scripted.filter((path) => stateOn(task, path, nodeId) === "filled")
  const SelfEmptied = scripted.filter((path) => before?.Node === nodeId && mayStartEmpty(task, before, path))
  return {
    ...(StartedOnFiles.length > 0 && { StartedOnFiles }),
    ...(SelfEmptied.length > 0 && { SelfEmptied }),
    Node: nodeId,
    Paths: pathsWhere(({ folder, isWritable }) => isWritable || !isBlank(stateOn(task, folder, nodeId))),
    Left: Object.fromEntries(Object.entries(byPath(nodeWithLeftFiles)).filter(([, other]) => other !== nodeId)),
    Filled: byPath(factsOfFiles),
    Elsewhere: byPath((_, { folder }) => (before?.Node === nodeId ? before.Elsewhere?.[folder] : undefined)),
    Doubts: byPath(doubtAbout),
    Reset: pathsWhere((use) => Boolean(before?.WasRemoved ?? before?.WasStopped) && wasEmptied(start, use)),
  }
}

function factsOfFiles({ task, nodeId, before }: Start, { folder }: FolderUse): FolderFacts | undefined {
  const state = stateOn(task, folder, nodeId)
  if (state === "filled") return factsOn(task, folder, nodeId) ?? {}
  const isStillExpected = !isBlank(state) || mayStartEmpty(task, before, folder)
  return isStillExpected && before?.Node === nodeId ? before.Filled?.[folder] : undefined
}

function nodeWithLeftFiles(
  { reader, task, nodeId, before }: Start,
  { folder, isWritable }: FolderUse,
): string | undefined {
  const state = stateOn(task, folder, nodeId)
  if (before === undefined || before.WasRemoved)
    return isBlank(state) ? allowedNodeWith(reader, task, folder) : undefined
  const earlier = before.Left[folder]
  if (before.Node !== nodeId) return isBlank(state) ? (earlier ?? filledHome(task, before, folder)) : undefined
  // The warning stays for a writable folder even if it has files now: those are new ones, not the ones left behind.
  return isWritable || state !== "filled" ? earlier : undefined
}

/**
 * A node that has the folder's files and meets the task's constraints. If the home's folder was emptied, a node with an
 * old copy does not count, because the files have not moved there.
 */
function allowedNodeWith(reader: Reader, task: Task, path: string): string | undefined {
  const isHomeBlank = isBlank(stateOn(task, path, folderHomeOf(reader, task)?.Node ?? ""))
  const constraints = constraintsOf(specOf(reader, task) ?? {})
  return Object.keys(task.Folders?.Answers[path] ?? {}).find((nodeId) => {
    if (isHomeBlank && obstacleOn(reader, task, path, nodeId) === "copy") return false
    const node = reader.get("nodes", nodeId)
    return node && stateOn(task, path, nodeId) === "filled" && nodeMatches(constraints, node)
  })
}

const wasEmptied = ({ task, nodeId, before }: Start, { folder, policy }: FolderUse): boolean =>
  policy !== "per-node" &&
  hadLastingFiles(before, folder) &&
  [nodeId, before?.Node ?? ""].every((id) => isBlank(stateOn(task, folder, id)))

function doubtAbout(start: Start, use: FolderUse): FolderDoubt | undefined {
  const { reader, task, nodeId, before } = start
  const { folder, isWritable } = use
  if (before === undefined) return undefined
  const earlier = before.Doubts?.[folder]
  if (wasEmptied(start, use)) {
    if (!expectsFiles(before, folder)) return undefined
    return earlier?.Kind === "emptied" ? earlier : { Kind: "emptied", Former: before.Filled?.[folder] ?? {} }
  }

  const facts = factsOn(task, folder, nodeId)
  if (before.Node === nodeId) {
    if (earlier?.Kind !== "emptied" || stateOn(task, folder, nodeId) !== "filled") return earlier
    return isWritable && !haveSameIdentity(earlier.Former, facts) ? earlier : undefined
  }

  const origin = before.Left[folder] ?? (earlier && "Node" in earlier ? earlier.Node : before.Node)
  // Replicas that only read a folder are meant to take any node's.
  const takesAny = !isWritable && !runsAlone(mountingSpec(reader, task))
  if (origin === nodeId || takesAny || isChosenFor(reader, task, folder, nodeId)) return undefined
  const Kind = compareFolders(homeFacts(task, before, folder), facts)
  if (Kind === "clone") return { Kind: "twin", Node: origin }
  return Kind === "copy" ? { Kind, Node: origin } : undefined
}

export function putFolderHome(
  tx: Transaction,
  { ServiceID, Slot = 0 }: Pick<Task, "ServiceID" | "Slot">,
  home: FolderHome,
): void {
  const service = tx.get("services", ServiceID)
  if (service && JSON.stringify(home) !== JSON.stringify(service.FolderHomes?.[Slot]))
    tx.update("services", { ...service, FolderHomes: { ...service.FolderHomes, [Slot]: home } })
}

export const isHalted = ({ Spec }: Service): boolean => isStopped(Spec) || replicasOf(Spec) === 0

export function noteStop(tx: Transaction, service: Service | undefined): void {
  if (service?.FolderHomes === undefined || !isHalted(service)) return
  for (const [slot, home] of Object.entries(service.FolderHomes))
    putFolderHome(tx, { ServiceID: service.ID, Slot: Number(slot) }, { ...home, WasStopped: true })
}
