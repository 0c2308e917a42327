const csi = "\u001b["

/** The longest mouse report. With this limit, input that only looks like one cannot swallow the keys after it. */
const report_max = 20

/**
 * Finds mouse reports in readline's keys. Readline does not know them: it passes on their first three characters as a
 * sequence, and the rest as if they had been typed.
 */
export class MouseReader {
  readonly #onKey: (key: string) => void
  readonly #onClick: (column: number, row: number) => void
  /** The part of a report "ESC [ < button ; column ; row M" that has arrived. A release ends in "m". */
  #report: string | undefined
  /**
   * How many characters are still to be dropped. A terminal without mode 1006 reports the mouse as "ESC [ M" and three
   * characters, which are not keys.
   */
  #toDrop = 0

  /** Turns of the wheel go to `onKey` as "up" and "down". The columns and rows of clicks are counted from 0. */
  constructor(onKey: (key: string) => void, onClick: (column: number, row: number) => void) {
    this.#onKey = onKey
    this.#onClick = onClick
  }

  /** Consumes this input if it is part of a mouse report, and returns whether it was. */
  takes(sequence: string): boolean {
    if (this.#toDrop > 0) this.#toDrop--
    else if (sequence === `${csi}M`) this.#toDrop = 3
    else if (sequence === `${csi}<`) this.#report = ""
    else return this.#continues(sequence)
    return true
  }

  #continues(sequence: string): boolean {
    const report = this.#report
    this.#report = undefined
    if (report === undefined || report.length > report_max || !/^[\d;Mm]$/.test(sequence)) return false
    if (sequence === "M") this.#pressed(report)
    else if (sequence !== "m") this.#report = report + sequence
    return true
  }

  #pressed(report: string): void {
    const [button, column = 0, row = 0] = report.split(";").map(Number)
    if (button === 0) this.#onClick(column - 1, row - 1)
    else if (button === 64) this.#onKey("up")
    else if (button === 65) this.#onKey("down")
  }
}
