import type { TaskState } from "../../core/model/task.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"

/** Symbols of the display, each one cell wide. */
export interface Glyphs {
  readonly unicode: boolean
  readonly ellipsis: string
  readonly arrow: string
  readonly times: string
  readonly dot: string
  readonly rule: string
  readonly bar: string
  readonly square: string
  readonly task: Readonly<Record<TaskState, string>>
  readonly stopping: string
  readonly lost: string
  readonly manager: Readonly<Record<ManagerView["role"], string>>
  readonly nodeUp: string
  readonly nodeDown: string
  readonly nodeCutOff: string
  readonly nodeDrained: string
  readonly nodePaused: string
  readonly health: Readonly<Record<"good" | "warn" | "bad", string>>
  /** Marks the selected row of a list. */
  readonly chosen: string
  readonly committed: string
  /** The full and the empty cell of a gauge. */
  readonly gauge: readonly [string, string]
  /** The corners of a box: top left, top right, bottom left, bottom right. */
  readonly corners: readonly [string, string, string, string]
}

/** Unicode symbols. A task's circle fills up as it starts. */
export const unicodeGlyphs: Glyphs = {
  unicode: true,
  ellipsis: "…",
  arrow: "→",
  times: "×",
  dot: "·",
  rule: "─",
  bar: "│",
  square: "■",
  task: {
    new: "◌",
    allocated: "◌",
    pending: "◌",
    assigned: "○",
    accepted: "○",
    preparing: "◔",
    ready: "◑",
    starting: "◕",
    running: "●",
    complete: "✓",
    shutdown: "▽",
    failed: "✗",
    rejected: "⊘",
    remove: "▽",
    orphaned: "?",
  },
  stopping: "▽",
  lost: "?",
  manager: { leader: "◆", candidate: "◈", "pre-candidate": "◇", follower: "○", stopped: "✗" },
  nodeUp: "●",
  nodeDown: "✗",
  nodeCutOff: "≠",
  nodeDrained: "○",
  nodePaused: "‖",
  health: { good: "✓", warn: "!", bad: "✗" },
  chosen: "▸",
  committed: "✓",
  gauge: ["▰", "▱"],
  corners: ["╭", "╮", "╰", "╯"],
}

export const asciiGlyphs: Glyphs = {
  unicode: false,
  ellipsis: "~",
  arrow: ">",
  times: "x",
  dot: "-",
  rule: "-",
  bar: "|",
  square: "#",
  task: {
    new: ".",
    allocated: ".",
    pending: ".",
    assigned: "o",
    accepted: "o",
    preparing: ":",
    ready: ":",
    starting: "+",
    running: "*",
    complete: "=",
    shutdown: "v",
    failed: "!",
    rejected: "!",
    remove: "v",
    orphaned: "?",
  },
  stopping: "v",
  lost: "?",
  manager: { leader: "*", candidate: "c", "pre-candidate": "p", follower: "o", stopped: "x" },
  nodeUp: "+",
  nodeDown: "x",
  nodeCutOff: "/",
  nodeDrained: "o",
  nodePaused: "=",
  health: { good: "+", warn: "!", bad: "x" },
  chosen: ">",
  committed: "=",
  gauge: ["#", "-"],
  corners: ["+", "+", "+", "+"],
}
