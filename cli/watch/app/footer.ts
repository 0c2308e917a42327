import { hostOutagesOf } from "../../../nodes/protocol/status.ts"
import { clickable, type Line, lineWidth, type Style, span } from "../text.ts"
import { printable } from "../width.ts"
import { changeQuestion, questionLine } from "./dialog.ts"
import { chosenItem, chosenProblem, findsNothing, pageOf } from "./items.ts"
import { logHints } from "./logs/keys.ts"
import { completions } from "./palette.ts"
import { canGoBack, isRecorded } from "./past.ts"
import { isLocked } from "./read-only.ts"
import type { Prompt, State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** The bottom line: a prompt, a message, a notice, or the keys. */
export function footer(state: State): Line {
  const { prompt, message, notice, unicode } = state
  if (prompt) return promptLine(state, prompt)
  if (notice !== undefined && message?.tone !== "bad") {
    return [span(` ${printable(notice, unicode)}`, { fg: "bad", bold: true })]
  }
  if (message)
    return [span(` ${printable(message.text, unicode)}`, { fg: message.tone, bold: message.tone !== "good" })]
  return keysLine(state)
}

/** The line of key hints, with as many as fit. Each hint is written as "KEY meaning". */
function keysLine(state: State): Line {
  const hint = (text: string): Line => {
    const [key = "", ...meaning] = text.split(" ")
    const line = [span(` ${key}`, { fg: "title" }), span(` ${meaning.join(" ")} `, faint)]
    return clickable(line, { key: key === "space" ? " " : key })
  }
  const line = [...hint("? help"), ...hint("q quit")]
  const faulty = chosenItem(state)?.isFaulty === undefined ? [] : ["f faulty"]
  for (const text of [...keysFor(state), "/ filter", ": command", ...faulty]) {
    if (isLocked(state, text.split(" ")[0] ?? "")) continue
    const next = hint(text)
    if (lineWidth(line) + lineWidth(next) > state.size.columns) break
    line.push(...next)
  }
  return line
}

/** The keys for what is selected, the most useful first. */
function keysFor(state: State): ReadonlyArray<string> {
  if (pageOf(state)?.type === "logs") return logHints
  const back = pageOf(state) ? ["esc back"] : []
  if (state.past) {
    const now = isRecorded(state) ? [] : ["T now"]
    return [...back, ...now, "space play", "< -10 s", "> +10 s", "t go to", "[ event back", "] event forward"]
  }

  const problem = chosenProblem(state)
  if (problem) {
    const { Repair, Subject } = problem
    return [
      ...(back.length > 0 ? back : ["enter evidence"]),
      ...(Repair ? ["r repair"] : []),
      ...(Subject.Kind === "cluster" ? [] : ["w why"]),
      ...(Subject.Kind === "service" ? ["l logs"] : []),
    ]
  }

  const item = chosenItem(state)
  const hasFaults = hostOutagesOf(state.status) !== undefined
  switch (item?.type) {
    case "node": {
      const { outage, availability } = item.node
      const faults =
        outage === "crashed" ? ["s start"] : ["c crash", outage === "cut off" ? "h reconnect" : "x cut off"]
      const scheduling = availability === "active" ? ["D drain", "P pause"] : ["A activate"]
      return [
        ...back,
        ...(pageOf(state) ? ["o sort"] : []),
        "enter tasks",
        "w why",
        ...(hasFaults ? faults : []),
        ...scheduling,
        "d inspect",
        "X remove",
        "M role",
      ]
    }
    case "manager":
      if (!hasFaults) return ["enter tasks", "M demote"]
      return ["c crash", "s start", "x cut off", "h reconnect", ...(state.status.simulation ? ["space pause"] : [])]
    case "service":
      return [
        "w why",
        "l logs",
        "s shell",
        "S scale",
        "i image",
        "U roll back",
        "R restart",
        "X remove",
        "enter tasks",
        "d inspect",
      ]
    case "task":
      return [...back, "w why", "l logs", "s shell", "o sort", "K kill", "enter inspect", "y yaml"]
    case "release":
      return [item.release.isLatest ? "U undo this release" : "U return to this release", "l logs", "enter inspect"]
    case "resource":
      return [state.view === "configs" ? "enter content" : "enter inspect", "y yaml", "X remove"]
    case "event":
      return canGoBack(state) ? ["enter go to that moment", "space pause", "< -10 s"] : ["enter show all of it"]
    default:
      return back
  }
}

function promptLine(state: State, prompt: Prompt): Line {
  const mark: Style = { fg: "title", bold: true }
  const cursor = state.unicode ? "▏" : "_"
  const clean = (text: string) => printable(text, state.unicode)
  switch (prompt.type) {
    case "confirm":
      return questionLine(prompt.question, state.unicode)
    case "change":
      return changeQuestion(state, prompt)
    case "scale":
      return [
        span(` replicas of ${clean(prompt.name)}: `, mark),
        span(clean(prompt.text), prompt.untouched ? { fg: "ink", bg: "title" } : {}),
        span(cursor),
        span("  enter scales, esc cancels", faint),
      ]
    case "image": {
      // Show the end of a long name, where the tag is, because that is what people edit.
      const text = clean(prompt.text).slice(-Math.max(10, state.size.columns - 12))
      return [span(" image: ", mark), span(text + cursor), span("  enter shows the dry run", faint)]
    }
    case "time":
      return [
        span(" go to: ", mark),
        span(clean(prompt.text) + cursor),
        span("  12.5, 1m30s, or -10s from the end", faint),
      ]
    case "filter":
      return [
        span(" /", mark),
        span(clean(prompt.text) + cursor),
        span(
          `  a|b either, !text excludes, enter ${findsNothing(state) ? "searches tasks" : "keeps it"}, esc clears it`,
          faint,
        ),
      ]
    case "palette": {
      const offered = completions(state, prompt.text).slice(0, 12)
      const names = offered.map((line) => line.trim()).join("  ")
      return [span(" :", mark), span(clean(prompt.text) + cursor), span(`  ${names}`, faint)]
    }
  }
}
