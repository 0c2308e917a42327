import type { CommandLine } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { SedEditor } from "./sed-editor.ts"
import { SedError, SedParser } from "./sed-parser.ts"
import { complain, readInputs, tool, withoutEnd } from "./tool.ts"

function* run(process: Process, { options, operands }: CommandLine, scripts: ReadonlyArray<string>): Run<number> {
  const files = [...operands]
  const script = scripts.length > 0 ? scripts.join("\n") : (files.shift() ?? "")
  const extended = options.has("E") || options.has("r")
  const editor = (names: ReadonlyArray<string>): SedEditor =>
    new SedEditor(
      process,
      new SedParser(script, extended).commands(),
      options.has("n") || /^#n\n/.test(script),
      names,
      options.has("z"),
    )
  if (!options.has("i")) {
    let failed = false
    for (const names of options.has("s") && files.length > 0 ? files.map((file) => [file]) : [files]) {
      const one = editor(names)
      yield* one.run((text) => process.write(text))
      if (one.exitCode !== undefined) return one.exitCode
      failed ||= one.failed
    }
    return failed ? 1 : 0
  }
  let status = 0
  for (const file of files) {
    const path = process.path(file)
    const entry = process.files.find(path)
    if (entry?.type !== "file") {
      yield* complain(process, `${file}: ${new SystemError(entry ? "EISDIR" : "ENOENT").message}`)
      status = 1
      continue
    }
    let changed = ""
    // biome-ignore lint/correctness/useYield: as a write to a pipe
    yield* editor([file]).run(function* (text) {
      changed += text
    })
    if (options.get("i")) process.files.write(process.path(`${file}${options.get("i")}`), entry.data)
    // The real one renames a new file to it, which cannot replace what is mounted.
    if (process.files.mounts().some((mount) => mount.path === path)) {
      yield* complain(process, `can't move '${file}XXXXXX' to '${file}': ${new SystemError("EBUSY").message}`)
      return 1
    }
    process.files.write(path, changed)
  }
  return status
}

/** `sed`: several scripts by -e and -f, one after the other. */
export const sed: Program = function* (process, args) {
  const scripts: Array<string> = []
  const others: Array<string> = []
  for (let at = 0; at < args.length; at++) {
    const arg = args[at] ?? ""
    const [, before = "", letter, rest = ""] = /^-([nrEsuz]*)([ef])([\s\S]*)$/.exec(arg) ?? []
    if (letter === undefined) {
      // A suffix stands at the option itself.
      others.push(arg)
      continue
    }
    if (before) others.push(`-${before}`)
    const value = rest || (args[++at] ?? "")
    scripts.push(letter === "e" ? value : withoutEnd((yield* readInputs(process, [value])).text))
  }
  try {
    return yield* tool((_, line) => run(process, line, scripts))(
      process,
      others.flatMap((arg) => {
        const [, before = "", suffix] = /^-([nrEsuz]*)i(.+)$/s.exec(arg) ?? []
        return suffix === undefined ? arg : [...(before ? [`-${before}`] : []), `--i=${suffix}`]
      }),
    )
  } catch (error) {
    if (!(error instanceof SedError)) throw error
    yield* complain(process, error.message)
    return 1
  }
}
