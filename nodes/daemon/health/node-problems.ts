import { type NodeProblem, nodeProblems_max } from "../../../core/model/node.ts"
import type { PortStanding } from "../../network/ingress/open-port.ts"

/** The IDs of the nodes that the failure detector has excluded, and of those that are silent on some network. */
export interface PeerFindings {
  readonly excluded: ReadonlyArray<string>
  readonly silent: ReadonlyArray<string>
}

/** What this host knows to be broken, for its heartbeats. */
export function nodeProblems(
  ports: ReadonlyArray<PortStanding>,
  { excluded, silent }: PeerFindings,
  lacksCpu = false,
): ReadonlyArray<NodeProblem> {
  const all = (Type: NodeProblem["Type"], subjects: ReadonlyArray<string>): ReadonlyArray<NodeProblem> =>
    subjects.toSorted().map((Subject) => ({ Type, Subject }))
  const taken = ports.filter(({ isTaken }) => isTaken).map((port) => `${port.publishedPort}/${port.protocol}`)
  const onlySilent = silent.filter((id) => !excluded.includes(id))
  const room = nodeProblems_max - Number(lacksCpu) - excluded.length - onlySilent.length
  const problems = [
    ...all("lacks-cpu", lacksCpu ? ["cpu"] : []),
    // A range has thousands of ports, which must not hide the peers.
    ...all("port-taken", taken).slice(0, Math.max(nodeProblems_max / 2, room)),
    ...all("peer-excluded", excluded),
    ...all("overlay-silent", onlySilent),
  ]
  return problems.slice(0, nodeProblems_max)
}
