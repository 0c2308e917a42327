import { createHash } from "../../../core/platform/crypto.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { isStandInDownload } from "../../docker/images/downloads.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { readRows } from "./rows.ts"
import { complain, LineReader, lineEndOf, readInputs, tool } from "./tool.ts"

const hashOf = (algorithm: string, text: string): string => createHash(algorithm).update(text, "latin1").digest("hex")

/** `-c`: the files that a list names, against its sums. */
function* check(process: Process, { options }: CommandLine, algorithm: string, list: string): Run<number> {
  let [checked, wrong] = [0, 0]
  for (const line of list.split(/\r?\n/)) {
    const { sum, name } =
      (/^\s*(?<sum>[\da-f]{32,}) [ *]?(?<name>.+)/i.exec(line) ?? /^\w+ \((?<name>.+)\) = (?<sum>\w+)/.exec(line))
        ?.groups ?? {}
    if (sum === undefined || name === undefined) {
      if (/^[^#]/.test(line) && options.has("strict")) wrong++
      continue
    }
    if (options.has("ignore-missing") && process.files.find(process.path(name)) === undefined) continue
    const { text, failed } = yield* readInputs(process, [name])
    const isRight = !failed && hashOf(algorithm, text) === sum.toLowerCase()
    checked++
    if (!isRight && !failed && process.kernel.isBuildStep && isStandInDownload(text)) {
      yield* complain(process, `${name}: not simulated: nothing was downloaded, so its sum is NOT checked`)
      continue
    }
    if (!isRight) wrong++
    if (!options.has("s") && !(isRight && options.has("quiet")))
      yield* process.write(`${name}: ${isRight ? "OK" : "FAILED"}\n`)
  }
  if (checked === 0) yield* complain(process, "no properly formatted checksum lines found")
  return checked > 0 && wrong === 0 ? 0 : 1
}

export const digest = (algorithm: string): Program =>
  tool(function* (process, line) {
    const { options, operands } = line
    let status = 0
    for (const file of operands.length > 0 ? operands : ["-"]) {
      const { text, failed } = yield* readInputs(process, [file])
      if (failed) status = 1
      else if (options.has("c")) status |= yield* check(process, line, algorithm, text)
      else {
        const sum = hashOf(algorithm, text)
        const plain = `${sum} ${options.has("b") ? "*" : " "}${file}`
        yield* process.write(
          (options.has("tag") ? `${algorithm.toUpperCase()} (${file}) = ${sum}` : plain) + lineEndOf(line),
        )
      }
    }
    return status
  })

export function* base64(process: Process, { options, operands }: CommandLine): Run<number> {
  if (options.has("d")) {
    const { text, failed } = yield* readInputs(process, operands)
    yield* process.write(Buffer.from(text, "base64").toString("latin1"))
    return failed ? 1 : 0
  }
  const width = Number(options.get("w") ?? 76)
  const reader = new LineReader(process, operands)
  // A row gives whole lines.
  yield* readRows(process, { reader }, 48 * (width > 0 ? width : 76), (row) => {
    const encoded = Buffer.from(row, "latin1").toString("base64")
    return process.write(width > 0 ? encoded.replace(new RegExp(`.{1,${width}}`, "g"), "$&\n") : encoded)
  })
  return reader.failed ? 1 : 0
}
