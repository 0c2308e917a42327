import { mkdirSync, writeFileSync } from "../../core/platform/files.ts"
import { dirname } from "../../core/platform/path.ts"
import { CliError } from "../errors.ts"

export const write = (file: string, text: string): void => save(file, text, "w")

/** Writes a file that is not there yet and that only its owner may read. */
export const writeNew = (file: string, text: string): void => save(file, text, "wx")

function save(file: string, text: string, flag: "w" | "wx"): void {
  try {
    // A fresh checkout has no folder for reports.
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { flag, ...(flag === "wx" && { mode: 0o600 }) })
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    const isTaken = code === "EEXIST" && syscall !== "mkdir"
    throw new CliError(
      isTaken ? `${file} is there already: a recording needs a new file` : `cannot write ${file}: ${code}`,
    )
  }
}
