import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { shellWord } from "../../core/shell-word.ts"
import { cutImports } from "../../scheduler/data/first-imports.ts"
import { conflictsByNode } from "../../scheduler/data/local-servers.ts"
import { lastNodeOf } from "../../scheduler/data/past-tasks.ts"
import { lastFolderNode, volumeHomeOf } from "../../scheduler/data/whereabouts.ts"
import { conflictWaitReason, hasEmptiedHome, leftFolders } from "../../scheduler/folders/advice.ts"
import { awaitedHolder, secondServerAdvice, sideBySide } from "../../scheduler/folders/network-advice.ts"
import { standaloneAgainst } from "../../scheduler/folders/standalone-servers.ts"
import { nodeArgument } from "../../scheduler/volumes/advice.ts"
import { apartFromHome } from "../../scheduler/volumes/left-data.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, isOutOfAction, ofService, type ProblemOrConsequence } from "./facts.ts"

export const dataProblems = ({ reader, now }: ClusterFacts, service: Service): ReadonlyArray<Problem> =>
  [
    ...leftFolders(reader, service),
    ...cutImports(reader, service, now),
    ...sideBySide(reader, service),
    ...apartFromHome(reader, service),
  ].map(({ key, cause, advice }) => ({
    ...about("volume", ofService(service), key),
    Level: "warning",
    Cause: cause,
    Advice: advice,
  }))

/** Diagnoses a database that does not start on an empty folder, on a copy, or beside another server. */
export function examineFolderWait(facts: ClusterFacts, service: Service, task: Task): ProblemOrConsequence {
  const { Name } = service.Spec
  const text = `${Name} is ${task.Status.Err}`
  const nodeIds = Array.from(facts.reader.all("nodes"), ({ ID }) => ID)
  const awaited = awaitedHolder(facts.reader, task, nodeIds)
  if (!awaited && waitsForConflict(facts, task)) {
    // A member of a replica set has lost its own node, and the others have a member each.
    const own = lastNodeOf(facts.reader, task) ?? ""
    if (facts.reader.get("nodes", own) && isOutOfAction(facts, own)) return { nodeId: own, service: Name, text }
    return {
      ...about("volume", ofService(service), "writer"),
      Cause: text,
      Advice: secondServerAdvice(facts.reader, task, undefined),
    }
  }
  const holder = awaited ?? nodeIds.flatMap((id) => standaloneAgainst(facts.reader, task, id) ?? [])[0]
  const nodeId = holder?.NodeID ?? lastFolderNode(facts.reader, task) ?? ""
  if (facts.reader.get("nodes", nodeId) && isOutOfAction(facts, nodeId)) return { nodeId, service: Name, text }
  const Advice = holder ? secondServerAdvice(facts.reader, task, awaited) : folderWaitAdvice(facts, task, nodeId)
  return { ...about("volume", ofService(service)), Cause: text, Advice }
}

/** Whether only other servers keep a task from the nodes. */
function waitsForConflict({ reader }: ClusterFacts, task: Task): boolean {
  const conflicts = [...conflictsByNode(reader, task)]
  return conflicts.some(([nodeId, conflict]) => task.Status.Err === conflictWaitReason(reader, task, nodeId, conflict))
}

function folderWaitAdvice({ reader }: ClusterFacts, task: Task, nodeId: string): string {
  if (hasEmptiedHome(reader, task)) return "mount its disk, and it starts by itself. Or restore the files"
  // The task's volumes may have been moved without the folder, and they do not return by themselves.
  const volume = volumeHomeOf(reader, task)
  const move =
    volume && !volume.nodes.includes(nodeId)
      ? ` ('drydock volume move ${shellWord(volume.data)} ${shellWord(nodeArgument(reader, nodeId))}')`
      : ""
  return `let it run on the node with its data again${move}. Or copy the folder before you run that command`
}

/**
 * The problems of tasks that their nodes hold back, because another container writes to their data, their checkout is
 * missing, or their engine cannot list its containers.
 */
export const heldStarts = (
  { reader }: ClusterFacts,
  service: Service,
  tasks: ReadonlyArray<Task>,
): ReadonlyArray<Problem> =>
  tasks
    .filter(({ Status }) => ["preparing", "starting"].includes(Status.State) && Status.Err?.startsWith("waiting for "))
    .map(({ NodeID, Status }) => ({
      ...about("volume", ofService(service), "writer"),
      Cause: `${service.Spec.Name} on ${hostOf(reader, NodeID)} is ${Status.Err}`,
      Advice: `it starts by itself once ${endOfWait(Status.Err)}`,
    }))

function endOfWait(reason = ""): string {
  if (reason.startsWith("waiting for its checkout")) return "the folder is back"
  return reason.startsWith("waiting for its engine") ? "the engine answers" : "that container has stopped"
}

/** The problems of a service's tasks on whose data directory somebody has started a second database server. */
export const secondServers = (facts: ClusterFacts, service: Service): ReadonlyArray<Problem> =>
  facts.reader.find("tasks", "service", service.ID).flatMap(({ ID, NodeID = "", Status }): Problem | [] => {
    const { Container, Remedy = "", CanShare, IsUncertain } = Status.OtherServer ?? {}
    if (Container === undefined || Status.State !== "running" || isOutOfAction(facts, NodeID)) return []
    const problem = { ...about("volume", ofService(service), `second server ${ID}`), Nodes: [NodeID] }
    const both = `${service.Spec.Name} and the container ${Container} on ${hostOf(facts.reader, NodeID)}`
    if (IsUncertain)
      return {
        ...problem,
        Level: "warning",
        Cause: `${both} may be two database servers on one data directory`,
        Advice: `if one of them is no server, make its mount read-only (:ro). Otherwise ${Remedy}`,
      }

    const harm = CanShare ? "so each replaces the files that the other has saved" : "which destroys the data"
    return {
      ...problem,
      ...(CanShare && { Level: "warning" }),
      Cause: `${both} run on one data directory, ${harm}`,
      Advice: CanShare ? "give each its own folder or volume" : `${Remedy}. Then check the data`,
    }
  })
