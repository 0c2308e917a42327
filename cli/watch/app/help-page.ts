import { titleStyle } from "../table.ts"
import { beside, blank, type Line, type Picture, span, wrap } from "../text.ts"
import { printable } from "../width.ts"
import { pageOf } from "./items.ts"
import { logHelp } from "./logs/keys.ts"
import { commandsFor } from "./palette.ts"
import { canGoBack } from "./past.ts"
import type { State } from "./state.ts"

type Keys = ReadonlyArray<readonly [key: string, meaning: string]>

const moving: Keys = [
  ["0-9 tab", "switch view"],
  ["j k g G", "down, up, first, last"],
  ["left right", "to the nodes, the services"],
  ["enter esc", "open; go back"],
  ["/ f :", "filter; only faulty; command"],
  ["a o O", "all tasks; sort; reverse"],
  ["m", "mouse off (to copy text), on"],
  ["q ctrl-Z", "quit; suspend"],
]

const looking: Keys = [
  ["w", "why: events and their causes"],
  ["d y", "inspect: as a list, as YAML"],
  ["l L", "logs; those of its stack"],
]

const changing: Keys = [
  ["D P A", "node: drain, pause, activate"],
  ["M X K", "role; remove; kill a task"],
  ["S R s", "scale; restart; a shell"],
  ["i U r", "new image; roll back; repair"],
]

const faults: Keys = [
  ["c s", "node: crash, start"],
  ["x h", "cut off; reconnect all"],
]

const simulating: Keys = [
  ...faults,
  ["space", "pause time, continue"],
  [". ,", "step one event, 100 ms"],
  ["+ -", "faster, slower"],
]

const travelling: Keys = [
  ["[ ]", "back, forward one step"],
  ["{ }", "previous, next listed event"],
  ["< >", "back, forward ten seconds"],
  ["t", "go to a time: 12.5, 1m30s"],
  ["T esc", "return to now; space plays"],
]

const section = (heading: string, keys: Keys, width: number): Picture => [
  [span(` ${heading}`, titleStyle)],
  ...keys.map(([key, meaning]): Line => [span(`  ${key.padEnd(width)}`, { bold: true }), span(meaning)]),
]

/** The keys and the palette's commands. It fits 80 by 24. */
export function helpPage(state: State): Picture {
  if (pageOf(state)?.type === "logs") return section("LOGS", logHelp, 15)
  const { columns } = state.size
  const left = [
    ...section("NAVIGATION", moving, 11),
    ...(state.status.simulation && !state.isReadOnly ? section("SIMULATED CLUSTERS", simulating, 11) : []),
    ...(state.status.containers && !state.isReadOnly ? section("NODES IN CONTAINERS", faults, 11) : []),
  ]
  const right = [
    ...section("INSPECT", looking, 6),
    ...(state.isReadOnly ? [] : section("CHANGE", changing, 6)),
    ...(canGoBack(state) ? section("HISTORY", travelling, 6) : []),
  ]
  const commands = commandsFor(state).map(({ name }) => name)
  const heading = "COMMANDS"
  const [first = "", ...rest] = wrap(`${heading} after : (tab completes) ${commands.join(" ")}`, columns - 3)
  return [
    ...beside(left, columns >= 100 ? 48 : 42, blank, right),
    ...state.hint.slice(0, 1).map((text): Line => [span(` ${printable(text, state.unicode)}`, { fg: "good" })]),
    [span(` ${heading} `, titleStyle), span(first.slice(heading.length), { fg: "faint" })],
    ...rest.map((text): Line => [span(`  ${text}`, { fg: "faint" })]),
  ]
}
