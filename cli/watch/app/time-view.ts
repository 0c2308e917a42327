import { blank, type Line, type Picture, type Style, span } from "../text.ts"
import { clock, elapsed, offset, type TitlePast } from "../title.ts"
import { printable } from "../width.ts"
import type { Item } from "./items.ts"
import { eventsView } from "./lists.ts"
import { modelOf } from "./model.ts"
import { canGoBack, isRecorded } from "./past.ts"
import { isLocked } from "./read-only.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** Title of the displayed moment; undefined for the present. */
export function titlePast(state: State): TitlePast | undefined {
  const { past, status } = state
  if (past === undefined) return undefined
  const { started = status.now } = status.simulation ?? {}
  const at_ms = status.now - started
  const speed = past.playing ? past.speed : 0
  return { at_ms, end_ms: Math.max(at_ms, past.end.at - started), recorded: isRecorded(state), speed }
}

/** The time view: simulated clock, position in history, and events. */
export function timeView(state: State, items: ReadonlyArray<Item>, height: number): Picture {
  const { simulation, now } = state.status
  if (simulation === undefined) {
    return [[span(` ${clock(now)}  `), span("only available in a simulated cluster", faint)]]
  }
  const { started, seed } = simulation
  const head: Picture = [
    [
      span(state.past ? " THEN     " : " NOW      ", faint),
      span(clock(now), { bold: true }),
      span(`.${String(Math.floor(now % 1000)).padStart(3, "0")}`),
      span(state.past ? `  after ${simulation.event} events` : "", faint),
    ],
    [span(" SINCE    ", faint), span(clock(started)), span(`  (${elapsed(now - started)})`, faint)],
    [span(" SPEED    ", faint), ...speedLine(state)],
    [span(" SEED     ", faint), span(printable(seed, state.unicode))],
    isLocked(state, "space")
      ? blank
      : [span(" space pause   . step one event   , step 100 ms   + - faster, slower", faint)],
    ...timeline(state),
    blank,
  ]
  return [...head, ...eventsView(state, items, height - head.length)]
}

function speedLine({ past, status }: State): Line {
  const speed = past ? (past.playing ? past.speed : 0) : (status.simulation?.speed ?? 1)
  return speed === 0 ? [span("paused", { fg: "warn", bold: true })] : [span(`${speed}x real time`, { fg: "good" })]
}

/** The whole history as a bar, with the keys that move along it. */
function timeline(state: State): Picture {
  if (!canGoBack(state)) return []
  const { glyphs } = modelOf(state.status, state.unicode)
  const { now, simulation } = state.status
  const { started = now } = simulation ?? {}
  const { at_ms, end_ms, recorded } = titlePast(state) ?? {
    at_ms: now - started,
    end_ms: now - started,
    recorded: false,
  }
  const right = ` ${offset(end_ms)} ${recorded ? "end" : "now"}`
  const width = Math.max(10, state.size.columns - 11 - right.length)
  const cell = end_ms === 0 ? width - 1 : Math.round((at_ms / end_ms) * (width - 1))
  return [
    [
      span(
        ` [ ] one event   { } one line   < > ten seconds   t go to a time   T ${recorded ? "to the end" : "back to now"}`,
        faint,
      ),
    ],
    [
      span(" HISTORY  ", faint),
      span(glyphs.rule.repeat(cell), { fg: "good" }),
      span(glyphs.square, { fg: state.past ? "warn" : "good", bold: true }),
      span(glyphs.rule.repeat(width - 1 - cell), { fg: "rule" }),
      span(right, faint),
    ],
  ]
}
