import { titleStyle } from "../table.ts"
import { beside, blank, type Line, type Picture, span } from "../text.ts"
import { printable } from "../width.ts"
import { commandsFor } from "./palette.ts"
import { canGoBack } from "./past.ts"
import type { State } from "./state.ts"

type Keys = ReadonlyArray<readonly [key: string, meaning: string]>

const moving: Keys = [
  ["1-5 tab", "views: cluster, raft, services, events, time"],
  ["j k g G", "down, up, first, last (also arrow and page keys)"],
  ["enter", "open the tasks of a node or service; describe a task"],
  ["esc", "back; clears the filter first"],
  ["/", "filter lines"],
  [":", "run a command by name (tab completes)"],
  ["d y l", "describe, YAML, follow logs"],
  ["q", "quit; ctrl-Z suspends"],
]

const acting: Keys = [
  ["D P A", "node: drain, pause, activate"],
  ["S R", "service: scale, restart"],
]

const simulating: Keys = [
  ["c s", "machine: crash, start"],
  ["x h", "machine: disconnect; reconnect all"],
  ["space", "time: pause, continue"],
  [". ,", "while paused: step one event, 100 ms"],
  ["+ -", "time: faster, slower"],
]

/** The simulation's keys, in half the width. */
const simulatingShort: Keys = [
  ["c s", "machine: crash, start"],
  ["x h", "machine: disconnect; reconnect all"],
  ["space", "time: pause, continue"],
  [". ,", "paused: step one event, 100 ms"],
  ["+ -", "time: faster, slower"],
]

const travelling: Keys = [
  ["[ ]", "back, forward one event"],
  ["{ }", "back, forward one line of Events"],
  ["< >", "back, forward ten seconds"],
  ["t", "go to a time: 12.5, 1m30s"],
  ["T esc", "return to now; space plays"],
]

const lines = (heading: string, keys: Keys, width = 9): Picture => [
  [span(` ${heading}`, titleStyle)],
  ...keys.map(([key, meaning]): Line => [span(`   ${key.padEnd(width)}`, { bold: true }), span(meaning)]),
]

function simulated(state: State): Picture {
  if (state.status.simulation === undefined) return []
  if (!canGoBack(state)) return lines("SIMULATED CLUSTERS", simulating)
  return beside(lines("SIMULATED CLUSTERS", simulatingShort), 42, blank, lines("HISTORY", travelling, 6))
}

/** The help page with keys and palette commands. */
export function helpPage(state: State): Picture {
  const words = commandsFor(state).map(({ name }) => name)
  return [
    ...lines("NAVIGATION", moving),
    ...lines("ACTIONS (with confirmation)", acting),
    ...simulated(state),
    ...state.hint.map((text): Line => [span(` ${printable(text, state.unicode)}`, { fg: "good" })]),
    [span(" COMMANDS  ", titleStyle), span(words.join(" "), { fg: "faint" })],
  ]
}
