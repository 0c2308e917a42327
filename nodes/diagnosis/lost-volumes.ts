// How to go on without a volume whose node is lost: first from a backup, and only then from an old copy or from nothing.

import type { Node } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { commandLine } from "../../core/shell-word.ts"
import { nodeArgument } from "../../scheduler/volumes/advice.ts"
import { candidatesOf } from "../../scheduler/volumes/other-copies.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { acceptsNode, serviceNamed } from "../../scheduler/volumes/users.ts"
import type { Problem } from "../protocol/problem.ts"
import { type ClusterFacts, type Consequence, isOpen, type Recovery } from "./facts.ts"

/** The ways to run a service again without the present copy of a volume. `others` are its other lost volumes. */
export function recoveryOf(
  facts: ClusterFacts,
  service: Service,
  record: VolumeRecord,
  others: ReadonlyArray<string> = [],
): Recovery {
  const { reader } = facts
  const suits = (node: Node | undefined): boolean => isOpen(facts, node) && acceptsNode(service, node)
  const node = [...reader.all("nodes")].find(suits)
  if (node === undefined) return { advice: `first provide an active node that suits ${service.Spec.Name}` }

  const copy = candidatesOf(reader, record).find(({ nodeId }) => suits(reader.get("nodes", nodeId)))
  const LastResort = copy
    ? {
        Command: commandLine(["volume", "use"], record.ID, nodeArgument(reader, copy.nodeId)),
        Loses: `all that the copy on ${hostOf(reader, copy.nodeId)} lacks`,
      }
    : {
        Command: commandLine(["volume", "use", "--empty"], record.ID, nodeArgument(reader, node.ID)),
        Loses: `all data in ${record.ID}`,
      }

  // An anchor volume has no files. It only keeps its service on the node with a host folder, which a backup has instead.
  const names = [record.ID, ...others].map((name) => reader.get("volumes", name)?.HostFolder ?? name)
  return {
    advice: `restore a backup, without later writes: ${commandLine(["restore", "FOLDER"], ...names)}`,
    LastResort,
  }
}

/**
 * What the problem of a lost node offers for the volumes there. Its commands give up data, so they appear only if that
 * data belongs to the services that were asked about. Without a question, they appear if only one stack is affected.
 */
export function recoveryOnNode(
  { reader, asked }: ClusterFacts,
  consequences: ReadonlyArray<Consequence>,
): Recovery | undefined {
  const stackOf = (name: string): string => {
    const spec = serviceNamed(reader, name)?.Spec
    return (spec && stackNameOf(spec)) ?? `service ${name}`
  }
  const withData = consequences.filter(({ recovery }) => recovery)
  if (asked === undefined) {
    const stacks = new Set(consequences.map(({ service }) => stackOf(service)))
    return stacks.size === 1 || withData.length === 0 ? withData[0]?.recovery : referTo("SERVICE")
  }

  const own = withData.find(({ service }) => asked.includes(service))
  const neighbour = withData.find(({ service }) => asked.some((name) => stackOf(name) === stackOf(service)))
  return own?.recovery ?? (neighbour && referTo(neighbour.service))
}

const referTo = (service: string): Recovery => ({
  advice: `see how to restore the data: ${commandLine(["why"], service)}`,
})

/** Adds a recovery to the advice for getting the data back unharmed. */
export const withRecovery = (
  advice: string,
  { advice: restore, LastResort }: Recovery,
): Pick<Problem, "Advice" | "LastResort"> => ({
  Advice: `${advice}. If it is lost, ${restore}`,
  ...(LastResort && { LastResort }),
})
