import { mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { shellWord } from "../../../core/shell-word.ts"
import { asText } from "../../../rehearsal/report/document.ts"
import { fitsScreen } from "../../../rehearsal/report/summary.ts"
import type { RealReport } from "./report.ts"

export interface Terminal {
  readonly columns: number
  /** Hides the values of variables, as in all output of a rehearsal. */
  readonly hide: (text: string) => string
}

/** Shortens a report that does not fit the screen. A second run takes minutes and may end differently, so the whole report goes into a private file. */
export function summarize({ essentials, text }: RealReport, took: string, { columns, hide }: Terminal): string {
  if (fitsScreen(text, columns)) return text

  let file: string
  try {
    file = join(mkdtempSync(join(tmpdir(), "drydock-")), "rehearsal.txt")
    writeFileSync(file, hide(text))
  } catch {
    // If the file cannot be written, print the whole report rather than lose it.
    return text
  }
  return `${asText(essentials, took)}\nTo see the whole report and its advice:\n  cat ${shellWord(file)}\n`
}
