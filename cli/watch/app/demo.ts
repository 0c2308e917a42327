import { type Line, type Picture, type Style, span, withHeight, wrap } from "../text.ts"
import { printable } from "../width.ts"
import { chosenItem } from "./items.ts"
import { modelOf } from "./model.ts"
import { isLeadership, type State } from "./state.ts"

const style: Style = { fg: "gold", bold: true }

/** The demo's guide: it invites the first experiment, and reports its result. Its height is constant. */
export function demoLines(state: State): Picture {
  if (!state.isDemo || state.size.rows < 16) return []
  const { columns } = state.size
  const lines = wrap(printable(demoText(state), state.unicode), columns - 2)
  return withHeight(
    lines.map((text): Line => [span(` ${text}`, style)]),
    columns >= 150 ? 1 : 2,
  )
}

function demoText(state: State): string {
  const { cluster, quorum } = modelOf(state.status, state.unicode)
  const selected = chosenItem(state)
  const selectedName = selected?.type === "node" ? selected.node.name : undefined
  const crashed = cluster.nodes.filter(({ outage }) => outage === "crashed")
  const crashes = state.events.filter(({ facts }) => facts?.fault === "crash")
  const crash = crashes.findLast(({ facts }) => crashed.some(({ name }) => name === facts?.name))
  const name = crash?.facts?.name
  if (quorum.isLost) {
    const cure = crashed.length > 0 ? "Select a crashed manager, then s: start it." : "h: reconnect all machines."
    return `Without a majority of managers nothing can change, but containers keep running. ${cure}`
  }
  if (crash === undefined || name === undefined) {
    if (crashes.length > 0) {
      return "Try more: x: cut off the selected node, h: reconnect it, <: go back in time, ?: all keys."
    }
    const leader = quorum.leader?.name
    const first =
      selectedName === leader ? "c: crash the leader" : `select ${leader ?? "the leader"}, then c: crash the leader`
    return `This cluster is simulated, so you can break it. Try ${selectedName === leader ? "" : "this: "}${first}`
  }
  if (quorum.leader === undefined) return `${name} crashed. The other managers are about to elect a new leader.`
  const election = state.events.find((event) => event.at >= crash.at && isLeadership(event))
  const effect = election
    ? `${election.facts?.name} became the leader ${((election.at - crash.at) / 1_000).toFixed(1)} s after ${name} crashed.`
    : `${name} crashed.`
  const start = selectedName === name ? "s: start it again" : `select ${name}, then s: start it again`
  const node = crashed.find((one) => one.name === name)
  const isNoticed = state.status.nodes.some(({ ID, Status }) => ID === node?.id && Status.State === "down")
  const tasks = node?.tasks.count ?? 0
  if (!isNoticed && tasks > 0) {
    return `${effect} The tasks of ${name} move to other nodes once its heartbeats time out.`
  }
  const isWhole = cluster.services.every(({ done, desired }) => done >= desired)
  const ofTasks = isWhole ? " Its tasks were replaced." : " Not all of its tasks run again yet."
  return `${effect}${tasks > 0 ? ofTasks : ""} Next, ${start}, or 2: see the Raft log.`
}
