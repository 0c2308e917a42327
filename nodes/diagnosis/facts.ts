import type { Instant, Millis } from "../../core/instant.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isNodeDown } from "../../scheduler/condition/in-store.ts"
import { isStopped } from "../manager/dispatcher/node-records.ts"
import type { Problem, Subject } from "../protocol/problem.ts"
import type { Member } from "../protocol/quorum.ts"

/** A fault of a simulated host. The simulation knows of it earlier and more exactly than the managers do. */
export type HostFault = "crashed" | "frozen" | "locked" | "cut off" | "no engine" | "disk full"

/** The state of a cluster, as far as the caller knows it. */
export interface ClusterFacts {
  readonly reader: Reader
  /** The time by the wall clock of the managers. */
  readonly now: Instant
  /** The state of the managers. Absent if a quorum has just confirmed the reader. */
  readonly managers?: ReadonlyArray<Member>
  /** The faults of hosts, by node ID. Only in a simulation. */
  readonly hosts?: ReadonlyMap<string, HostFault>
  /** The error for each published port that a simulation cannot open on the user's machine. */
  readonly closedPorts?: ReadonlyMap<number, string>
  /**
   * Set if the reader has only what a client can list. That is too little to tell whether a repair is safe, so none is
   * offered.
   */
  readonly listed?: boolean
  /** The names of the services that somebody has asked about. Absent if the question is about the whole cluster. */
  readonly asked?: ReadonlyArray<string> | undefined
}

/** How to run a service again if its data is lost. */
export interface Recovery {
  readonly advice: string
  readonly LastResort?: Problem["LastResort"]
}

/** What a lost node does to a service. It becomes part of that node's problem. */
export interface Consequence {
  readonly nodeId: string
  readonly service: string
  readonly text: string
  /** Set if the service waits for data on that node. */
  readonly recovery?: Recovery
}

export type ProblemOrConsequence = Problem | Consequence

export const isProblem = (finding: ProblemOrConsequence): finding is Problem => "ID" in finding

/** Whether a node can run no new task, although nobody has drained or paused it. */
export function isOutOfAction({ reader, hosts }: ClusterFacts, nodeId: string): boolean {
  const node = reader.get("nodes", nodeId)
  const fault = hosts?.get(nodeId)
  if (node === undefined || isNodeDown(node) || isStopped(node.Status) || node.Status.RefusedRelease) return true
  if (node.Status.IsAwaited) return true
  return fault !== undefined && fault !== "disk full"
}

export const isOpen = (facts: ClusterFacts, node: Node | undefined): boolean =>
  node?.Status.State === "ready" && node.Spec.Availability === "active" && !isOutOfAction(facts, node.ID)

type Heading = Pick<Problem, "ID" | "Kind" | "Level" | "Subject" | "Services" | "Evidence">

/** The first fields of a failure. `detail` distinguishes several problems of one kind and subject. */
export const about = (Kind: Problem["Kind"], Subject: Subject, detail = ""): Heading => ({
  ID: `${Kind} ${Subject.ID} ${detail}`.trim(),
  Kind,
  Level: "failure",
  Subject,
  Services: Subject.Kind === "service" ? [Subject.Name] : [],
  Evidence: [],
})

export const ofService = ({ ID, Spec }: Service): Subject => ({ Kind: "service", ID, Name: Spec.Name })

export const ofNode = (node: Node): Subject => ({ Kind: "node", ID: node.ID, Name: nodeName(node) })

export const named = (Kind: Subject["Kind"], Name: string): Subject => ({ Kind, ID: Name, Name })

/** What to subtract from a time of the wall clock, to compare it with steady times. */
export const clockStepsOf = (reader: Reader): Millis => [...reader.all("clusters")][0]?.ClockStepSum ?? 0
