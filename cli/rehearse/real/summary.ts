import { mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { shellWord } from "../../../core/shell-word.ts"
import type { Played } from "../../../rehearsal/report/document.ts"
import { asSummary, fitsScreen } from "../../../rehearsal/report/summary.ts"

export interface Terminal {
  readonly columns: number
  /** Hides the values of variables, as in all output of a rehearsal. */
  readonly hide: (text: string) => string
}

/** The report on one screen. A second run takes minutes and may end differently, so the whole report goes into a private file. */
export function summarize({ document, text }: Played, took: string, { columns, hide }: Terminal): string {
  if (fitsScreen(text, columns)) return text

  let file: string
  try {
    file = join(mkdtempSync(join(tmpdir(), "drydock-")), "rehearsal.txt")
    writeFileSync(file, hide(text))
  } catch {
    // A long report is better than a lost one.
    return text
  }
  return asSummary(document, took, {
    columns,
    command: `cat ${shellWord(file)}`,
    rest: "the whole report and its advice",
  })
}
