import { clusterViewOf } from "../../cli/watch/cluster-view.ts"
import { unicodeGlyphs } from "../../cli/watch/glyphs.ts"
import type { ClusterHealth } from "../../cli/watch/health.ts"
import { type NodeRow, nodeGlyph, troubledNodesFirst } from "../../cli/watch/node-rows.ts"
import { isUp, problemsFirst, type ServiceRow } from "../../cli/watch/services.ts"
import { clock, staleHealth, zoneName } from "../../cli/watch/title.ts"
import type { Level } from "../../cli/watch/words.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"

/** What the dashboard shows: the first view of `drydock watch`, from the same code, as plain data. */
export interface Facts {
  readonly health: ClusterHealth
  /** Takes the place of `health` while no manager answers. */
  readonly staleHealth: ClusterHealth
  readonly time: string
  readonly via: string | undefined
  readonly problems: ReadonlyArray<Problem>
  readonly problemCount: number
  readonly nodes: ReadonlyArray<NodeFacts>
  readonly nodeCount: number
  readonly readyCount: number
  readonly services: ReadonlyArray<ServiceRow>
  readonly serviceCount: number
  readonly upCount: number
  readonly events: ReadonlyArray<{ readonly time: string; readonly level: Level; readonly text: string }>
}

export interface NodeFacts extends Omit<NodeRow, "tasks"> {
  readonly glyph: string
  readonly tasks: ReadonlyArray<{ readonly text: string; readonly condition: string }>
  readonly taskCount: number
}

/** Rows with problems come first, so the rest can be counted. */
const shown_max = { rows: 100, tasks: 12, events: 50 } as const

export function dashboardFacts(status: ClusterStatus): Facts {
  const { health, now, via, problems, nodes, services, events } = clusterViewOf(status, unicodeGlyphs)
  return {
    health,
    staleHealth: staleHealth(now),
    time: `${clock(now)} ${zoneName(now)}`,
    via,
    problems: problems.slice(0, shown_max.rows),
    problemCount: problems.length,
    nodes: troubledNodesFirst(nodes).slice(0, shown_max.rows).map(nodeFacts),
    nodeCount: nodes.length,
    readyCount: nodes.filter(({ state }) => state === "ready").length,
    services: problemsFirst(services).slice(0, shown_max.rows),
    serviceCount: services.length,
    upCount: services.filter(isUp).length,
    events: events.slice(0, shown_max.events).map(({ at, level, text }) => ({ time: clock(at), level, text })),
  }
}

const nodeFacts = (node: NodeRow): NodeFacts => ({
  ...node,
  glyph: nodeGlyph(node, unicodeGlyphs),
  tasks: node.tasks
    .cells()
    .slice(0, shown_max.tasks)
    .map(({ glyph, label, condition }) => ({ text: `${glyph} ${label}`, condition })),
  taskCount: node.tasks.count,
})
