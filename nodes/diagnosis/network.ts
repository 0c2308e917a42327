import { type Node, type NodeProblem, networkFaultLabels, nodeName, staleRulesLabel } from "../../core/model/node.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"
import { each, type Work } from "../../core/work.ts"
import { describeProblem, problemsOf } from "../../scheduler/condition/node-problems.ts"
import { isDesiredRunning } from "../../scheduler/tasks.ts"
import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, isOutOfAction, ofNode } from "./facts.ts"

/** The most reports of other nodes about the same subject that a problem lists as evidence. */
const reports_max = 5

/** What nodes report about ports, their hosts and each other. Many nodes that miss one peer are one problem. */
export function* networkProblems(facts: ClusterFacts): Work<ReadonlyArray<Problem>> {
  const { reader } = facts
  const find = (id: string): Node | undefined => (isOutOfAction(facts, id) ? undefined : reader.get("nodes", id))
  const problems = new Map<string, Problem>()

  yield* each(reader.all("nodes"), (node) => {
    if (isOutOfAction(facts, node.ID)) return
    for (const problem of [...hostFaults(reader, node), ...staleRules(reader, node)]) problems.set(problem.ID, problem)
    for (const report of problemsOf(node, find)) {
      if (report.Type === "lacks-cpu") continue
      const Cause = describeProblem(node, report, find)
      const key = report.Type === "port-taken" ? `${node.ID} ${report.Subject}` : report.Subject
      const first = problems.get(key)
      if (first)
        problems.set(key, {
          ...first,
          Nodes: [...(first.Nodes ?? []), node.ID],
          Evidence: [...first.Evidence, Cause].slice(0, reports_max),
        })
      else {
        const heading = about("network", ofNode(node), report.Subject)
        problems.set(key, { ...heading, Cause, Services: servicesOf(reader, report), Advice: adviceFor(node, report) })
      }
    }
  })
  return [...problems.values()]
}

const faultWords = {
  nat: (host: string) => ({
    Cause: `containers on ${host} cannot reach the outside: Docker's NAT rules are missing`,
    Advice: `restart Docker on ${host}, which restores what 'nft flush ruleset' or a restart of nftables removes`,
  }),
  dns: (host: string) => ({
    Cause: `containers on ${host} cannot resolve names: its DNS server does not work`,
    Advice: `read the daemon's log on ${host}, which has the reason`,
  }),
}

/** What a daemon has found wrong with its host, and cannot repair. */
function hostFaults(reader: Reader, node: Node): ReadonlyArray<Problem> {
  return (["nat", "dns"] as const).flatMap((fault) => {
    const ids = node.Description.Engine?.Labels?.[networkFaultLabels[fault]]?.split(" ")
    if (ids === undefined) return []
    const tasks = reader
      .find("tasks", "node", node.ID)
      .filter(
        (task) => isDesiredRunning(task) && task.NetworksAttachments?.some(({ NetworkID }) => ids.includes(NetworkID)),
      )
    const networks = ids.map((id) => reader.get("networks", id)?.Spec.Name ?? id)
    return {
      ...about("network", ofNode(node), fault),
      ...faultWords[fault](nodeName(node)),
      Evidence: [`on these networks: ${networks.join(", ")}`],
      Services: serviceNamesOf(reader, tasks),
    }
  })
}

function staleRules(reader: Reader, node: Node): ReadonlyArray<Problem> {
  const error = node.Description.Engine?.Labels?.[staleRulesLabel]
  if (error === undefined) return []
  const host = nodeName(node)
  return [
    {
      ...about("network", ofNode(node), "rules"),
      Cause: `${host} cannot update its network rules, so it may send connections to tasks that are gone`,
      Evidence: [error],
      Services: servicesOn(reader, node.ID),
      Advice: `check that the daemon on ${host} can run nft and ip, and has free memory and process IDs`,
    },
  ]
}

const serviceNamesOf = (reader: Reader, tasks: ReadonlyArray<Task>): ReadonlyArray<string> => [
  ...new Set(tasks.flatMap(({ ServiceID }) => reader.get("services", ServiceID)?.Spec.Name ?? [])),
]

function adviceFor(node: Node, { Type, Subject }: NodeProblem): string {
  if (Type === "port-taken")
    return `stop the program that holds ${Subject} on ${nodeName(node)} (ss -lntup names it). Or publish another port. If no program holds it, read the reason in the daemon's log there`
  if (Type === "cloned") return `give the host at ${Subject} an empty data directory. Then join it as a new node`
  return "let the overlay's traffic pass between the two hosts: UDP port 4789 by default, and ESP if it is encrypted"
}

/** The services that a report affects: those that publish its port, or that have tasks with networks on its node. */
function servicesOf(reader: Reader, { Type, Subject }: NodeProblem): ReadonlyArray<string> {
  if (Type === "port-taken") {
    const [number, protocol] = Subject.split("/")
    const port = Number(number)
    return [...reader.all("services")]
      .filter(({ Endpoint }) =>
        Endpoint.Ports?.some(({ PublishedPort, Protocol = "tcp" }) => PublishedPort === port && Protocol === protocol),
      )
      .map(({ Spec }) => Spec.Name)
  }
  return servicesOn(reader, Subject)
}

/** The services that have a task on the node that is attached to a network. */
function servicesOn(reader: Reader, nodeId: string): ReadonlyArray<string> {
  const tasks = reader
    .find("tasks", "node", nodeId)
    .filter((task) => isDesiredRunning(task) && task.NetworksAttachments?.length)
  return serviceNamesOf(reader, tasks)
}
