import { CliError } from "../../client/errors.ts"
import { mkdirSync, readFileSync, writeFileSync } from "../../core/platform/files.ts"
import { dirname } from "../../core/platform/path.ts"

export const write = (file: string, text: string): void => save(file, text, "w")

/** Overwrites a file with a new text, and keeps its UTF-16 encoding or lone carriage returns if it has them. */
export function rewrite(file: string, text: string): void {
  const before = readFileSync(file)
  const ended = before.includes("\r") && !before.includes("\n") ? text.replaceAll("\n", "\r") : text
  const wide = Buffer.from(`\ufeff${ended}`, "utf16le")
  const mark = before.subarray(0, 2).toString("hex")
  save(file, mark === "fffe" ? wide : mark === "feff" ? wide.swap16() : ended, "w")
}

/** Writes a file that is not there yet and that only its owner may read. */
export const writeNew = (file: string, text: string): void => save(file, text, "wx")

function save(file: string, text: string | Uint8Array, flag: "w" | "wx"): void {
  try {
    // A fresh checkout has no folder for reports.
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { flag, ...(flag === "wx" && { mode: 0o600 }) })
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    const isTaken = code === "EEXIST" && syscall !== "mkdir"
    throw new CliError(
      isTaken ? `${file} already exists: a recording needs a new file` : `cannot write ${file}: ${code}`,
    )
  }
}
