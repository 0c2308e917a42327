import { type Node, type NodeProblem, nodeName } from "../../core/model/node.ts"

type FindNode = (id: string) => Node | undefined

/**
 * The problems that a node reports, or none unless it is ready. A silent peer is left out if that peer is not ready
 * anyway.
 */
export function problemsOf({ Status }: Node, find: FindNode): ReadonlyArray<NodeProblem> {
  if (Status.State !== "ready") return []
  return (Status.Problems ?? []).filter(
    ({ Type, Subject }) =>
      (Type !== "overlay-silent" && Type !== "peer-excluded") || find(Subject)?.Status.State === "ready",
  )
}

/** What a problem is about, for display: the other node's name, or else `Subject` as it is, such as a port. */
export function subjectOf({ Subject }: NodeProblem, find: FindNode): string {
  const peer = find(Subject)
  return peer ? nodeName(peer) : Subject
}

export const describeLackOfCpu = (node: Node): string => `${nodeName(node)} lacks CPU: its daemon is kept waiting`

export function describeProblem(node: Node, problem: NodeProblem, find: FindNode): string {
  const subject = subjectOf(problem, find)
  switch (problem.Type) {
    case "port-taken":
      return `${nodeName(node)} cannot open the published port ${subject}`
    case "cloned":
      return `a second host at ${subject} has the node ID of ${nodeName(node)}, and was refused`
    case "lacks-cpu":
      return describeLackOfCpu(node)
    case "overlay-silent":
      return `${nodeName(node)} gets no answer from ${subject} on an overlay network`
    case "peer-excluded":
      return `${nodeName(node)} avoids ${subject}, which has stopped answering on the overlay networks`
  }
}
