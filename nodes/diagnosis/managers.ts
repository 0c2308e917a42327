import { commandLine } from "../../core/shell-word.ts"
import type { Problem } from "../protocol/problem.ts"
import { type Member, quorumOf } from "../protocol/quorum.ts"
import { type Remedy, repairedBy } from "./commands.ts"
import { about, type ClusterFacts, named } from "./facts.ts"
import { diskAdvice } from "./nodes.ts"

const heading = about("quorum", named("cluster", "managers"))

/**
 * The problem of the managers that keeps every write from succeeding, if there is one. The managers in its `Nodes` get
 * no problem of their own.
 */
export function managersProblem(facts: ClusterFacts): Problem | undefined {
  const { managers = [] } = facts
  const { problem: Cause, isLost, unwritable } = quorumOf({ managers })
  if (managers.length === 0 || Cause === undefined) return undefined
  if (isLost) return lostQuorum(facts, managers, Cause)

  if (unwritable.length === 0) {
    const Advice = "wait a few seconds. If it lasts, check that the managers reach each other on port 2377"
    return { ...heading, Level: "warning", Cause, Advice }
  }
  const Advice = unwritable
    .map(({ name, fault }) => diskAdvice(name, fault === "disk full" ? "full" : "failing"))
    .join(". Then ")
  const Evidence = ["containers keep running, but nothing can be changed or restarted"]
  return { ...heading, Cause, Evidence, Advice, Nodes: unwritable.map(({ nodeId }) => nodeId) }
}

function lostQuorum(facts: ClusterFacts, managers: ReadonlyArray<Member>, Cause: string): Problem {
  const absent = managers.filter((manager) => absenceOf(facts, manager) !== undefined)
  return {
    ...heading,
    Cause,
    Evidence: [
      absent.map((manager) => `${manager.name} ${absenceOf(facts, manager)}`).join("; "),
      "containers keep running, but nothing can be changed or restarted, and what is shown may be out of date",
    ].filter(Boolean),
    Nodes: absent.map(({ nodeId }) => nodeId),
    ...quorumRemedy(facts, absent),
    ...(managers.some(({ running }) => running) && {
      LastResort: {
        Command: commandLine(["swarm", "init", "--force-new-cluster"]),
        Loses: "all that the other managers wrote without this one",
      },
    }),
  }
}

function absenceOf({ hosts }: ClusterFacts, { nodeId, running, role, cutFrom }: Member): string | undefined {
  const fault = hosts?.get(nodeId)
  if (fault === "frozen" || fault === "locked") return `is ${fault}`
  if (!running || role === "stopped") return hosts ? "is down" : "is unreachable"
  return cutFrom && `is cut off from ${cutFrom.join(", ")}`
}

function quorumRemedy({ hosts }: ClusterFacts, absent: ReadonlyArray<Member>): Remedy {
  const Hosts = absent.filter(({ running }) => !running).map(({ name }) => name)
  if (hosts && Hosts.length > 0) return repairedBy("start the managers that are down", { Type: "start-hosts", Hosts })
  if (absent.some(({ cutFrom }) => cutFrom)) return repairedBy("reconnect the hosts", { Type: "reconnect-hosts" })
  if (absent.some(({ nodeId }) => hosts?.get(nodeId) === "locked"))
    return { Advice: "unlock each locked manager with the swarm's unlock key" }
  return {
    Advice:
      "bring those managers back: check their hosts, their daemons and port 2377. If they are locked, unlock them",
  }
}
