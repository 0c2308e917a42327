import { naturalCompare } from "../../core/go/natural-order.ts"
import type { Node } from "../../core/model/node.ts"
import type { Quorum } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus, ManagerView } from "../../nodes/protocol/status.ts"
import type { NodeUsage } from "../../nodes/protocol/usage.ts"
import type { NodeTasks } from "./cells.ts"
import type { Glyphs } from "./glyphs.ts"
import { type Outage, shownState } from "./outages.ts"
import { bytes, type Level } from "./words.ts"

export interface NodeRow {
  readonly id: string
  readonly name: string
  readonly role: "manager" | "worker"
  readonly leader: boolean
  /** The node's state in words, from `shownState`. */
  readonly state: string
  readonly outage: Outage | undefined
  readonly availability: string
  /** State and availability together: "ready", "drained", "down, paused". */
  readonly condition: string
  readonly level: Level
  /** The node's CPU use, or undefined if it is unknown. */
  readonly cpu: Use | undefined
  readonly memory: Use | undefined
  readonly tasks: NodeTasks
}

/** How much of a resource is in use: a share from 0 to 1, and as text. */
export interface Use {
  readonly share: number
  readonly text: string
}

/** The symbol before a node's name. States differ in shape, not only in colour. */
export function nodeGlyph({ level, outage, availability }: NodeRow, glyphs: Glyphs): string {
  if (outage === "cut off" || outage === "unreachable") return glyphs.nodeCutOff
  if (level === "bad") return glyphs.nodeDown
  if (availability === "active") return glyphs.nodeUp
  return availability === "drain" ? glyphs.nodeDrained : glyphs.nodePaused
}

interface Known {
  readonly tasks: ReadonlyMap<string, NodeTasks>
  readonly outages: ReadonlyMap<string, Outage>
  readonly quorum: Quorum
  readonly clean: (text: string) => string
}

const noTasks: NodeTasks = { count: 0, cells: () => [] }

/** The rows of the nodes: managers first, then by name. */
export function nodeRows(status: ClusterStatus, known: Known): ReadonlyArray<NodeRow> {
  // When all simulated managers are down, no store can be read. They are listed, so that they can be started again.
  const stopped = status.nodes.length === 0 ? status.managers.filter(({ running }) => !running) : []
  return [
    ...status.nodes.map((node) => nodeRow(node, status.usage?.[node.ID], known)),
    ...stopped.map((manager) => stoppedManagerRow(manager, known)),
  ].sort((a, b) => (a.role === b.role ? naturalCompare(a.name, b.name) : a.role === "manager" ? -1 : 1))
}

function nodeRow(node: Node, usage: NodeUsage | undefined, { tasks, outages, quorum, clean }: Known): NodeRow {
  const { ID, Spec, Status, Description } = node
  const outage = outages.get(ID)
  const state = shownState(node, outage)
  const isDown = outage !== undefined || Status.State === "down" || Status.State === "disconnected"
  const availability = { active: undefined, drain: "drained", pause: "paused" }[Spec.Availability]
  // What a node reported before it went down says nothing about it now.
  const inUse = isDown ? undefined : usage
  const { NanoCPUs = 0, MemoryBytes = 0 } = Description.Resources ?? {}
  return {
    id: ID,
    name: clean(Description.Hostname || ID.slice(0, 12)),
    role: Spec.Role,
    leader: quorum.leader?.nodeId === ID,
    state,
    outage,
    availability: Spec.Availability,
    condition: availability === undefined ? state : state === "ready" ? availability : `${state}, ${availability}`,
    level: isDown ? "bad" : state === "ready" && availability === undefined ? "good" : "warn",
    cpu: use(inUse?.NanoCPUs, NanoCPUs, (used) => `${Math.round((100 * used) / NanoCPUs)}%`),
    memory: use(inUse?.MemoryBytes, MemoryBytes, (used) => `${bytes(used)}/${bytes(MemoryBytes)}`),
    tasks: tasks.get(ID) ?? noTasks,
  }
}

const use = (used: number | undefined, total: number, format: (used: number) => string): Use | undefined =>
  used === undefined || total <= 0 ? undefined : { share: Math.min(1, Math.max(0, used / total)), text: format(used) }

const stoppedManagerRow = ({ name, nodeId }: ManagerView, { clean }: Known): NodeRow => ({
  id: nodeId || name,
  name: clean(name),
  role: "manager",
  leader: false,
  state: "crashed",
  outage: "crashed",
  availability: "active",
  condition: "crashed",
  level: "bad",
  cpu: undefined,
  memory: undefined,
  tasks: noTasks,
})

/** The most nodes of a small cluster. With more, some are off the screen. */
const fewNodes = 8

/** Moves the workers with a problem to right after the managers. In a small cluster, the nodes keep their places. */
export function troubledNodesFirst(nodes: ReadonlyArray<NodeRow>): ReadonlyArray<NodeRow> {
  if (nodes.length <= fewNodes) return nodes
  const rank = ({ role, level }: NodeRow): number => (role === "manager" ? 0 : { bad: 1, warn: 2, good: 3 }[level])
  return nodes.toSorted((a, b) => rank(a) - rank(b))
}
