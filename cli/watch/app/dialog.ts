import { isWarning, textOfLine } from "../dry-run.ts"
import { clickable, dimmed, type Line, type Picture, type Style, span, withHeight, wrap } from "../text.ts"
import { printable } from "../width.ts"
import { wordsFor } from "./changes.ts"
import { bodyRows, boxed } from "./layout.ts"
import { modelOf } from "./model.ts"
import type { ChangePrompt, State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** The lines of a dry run, wrapped to the screen. */
export function dryRunLines({ size, unicode, status }: State, { dryRun }: ChangePrompt): Picture {
  if (dryRun === undefined) {
    const isPaused = status.simulation?.speed === 0
    return [
      [
        span(
          isPaused
            ? " Time is paused, so the cluster cannot answer. Press n, then space."
            : " Waiting for the dry run...",
          faint,
        ),
      ],
    ]
  }
  return dryRun.lines.flatMap((line) => {
    const style: Style = dryRun.isRefused ? { fg: "bad" } : isWarning(line) ? { fg: "warn" } : {}
    return wrap(printable(textOfLine(line), unicode), size.columns - 4, 2).map(
      (text): Line => [span(` ${text}`, style)],
    )
  })
}

/** How many lines of a dry run are visible at once. */
export const dryRunRows = (state: State): number => Math.max(1, bodyRows(state) - 2)

/** Draws the dry run over the bottom of the view, just above its question. */
export function withDryRun(body: Picture, state: State, prompt: ChangePrompt): Picture {
  const lines = dryRunLines(state, prompt)
  const rows = Math.min(lines.length, dryRunRows(state))
  const position = rows < lines.length ? `  ${prompt.scroll + rows}/${lines.length} lines, j k scroll` : ""
  const title = [span("Dry run: nothing has changed yet", { bold: true }), span(position, faint)]
  const box = { width: state.size.columns, height: rows + 2, title, edge: { fg: "warn" } } as const
  const dialog = boxed(lines.slice(prompt.scroll), box, modelOf(state.status, state.unicode).glyphs)
  return [...withHeight(body, bodyRows(state) - dialog.length).map(dimmed), ...dialog]
}

export function questionLine(question: string, unicode: boolean, answers: "yes or no" | "cancel" = "yes or no"): Line {
  const yes = [...clickable([span("y", { bold: true }), span(" yes", faint)], { key: "y" }), span("  ")]
  const no = clickable([span("n", { bold: true }), span(answers === "cancel" ? " cancel" : " no", faint)], { key: "n" })
  return [
    span(` ${printable(question, unicode)} `, { fg: "warn", bold: true }),
    ...(answers === "cancel" ? [] : yes),
    ...no,
  ]
}

export function changeQuestion({ unicode, size }: State, { change, dryRun }: ChangePrompt): Line {
  const { question } = wordsFor(change)
  // The answers must stay visible beside a long image name, which the dry run shows in full.
  const room = Math.max(10, size.columns - 16)
  const shown = question.length > room ? `${question.slice(0, room - 4)}...?` : question
  return questionLine(shown, unicode, dryRun === undefined || dryRun.isRefused ? "cancel" : "yes or no")
}
