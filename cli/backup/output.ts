import { shownLine } from "../../core/shown-text.ts"
import type { Cli } from "../cli.ts"
import { alignColumns } from "../format/tabwriter.ts"
import { TransferProgress } from "../volume/archive/progress.ts"

/** The output of a backup or restore: a line for each archive, above a progress bar for all of them. */
export class Output extends TransferProgress {
  readonly #cli: Cli

  constructor(cli: Cli) {
    super(cli)
    this.#cli = cli
  }

  line(text: string): void {
    this.show("")
    this.#cli.out(`${shownLine(text)}\n`)
  }

  table(rows: ReadonlyArray<ReadonlyArray<string>>): void {
    const text = rows.map((cells) => `${cells.map(shownLine).join("\t")}\n`).join("")
    this.#cli.out(alignColumns(text, { minWidth: 10, padding: 3 }))
  }
}
