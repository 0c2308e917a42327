import { textOf } from "../../../../core/files/bytes.ts"
import { programHeader } from "../../../docker/files/image-files.ts"
import type { Program } from "../../../docker/kernel/process.ts"
import { announce, asset, wasmModule } from "../assets.ts"
import { installFile } from "../installed-files.ts"
import { interpret } from "../interpreter.ts"
import { MicroPython } from "./micropython.ts"
import { pip, sitePackages, versionOf } from "./pip.ts"

const assets = { module: "micropython", snapshot: "python" }

/** Python's own options end with a script, with `-` for standard input, or with -c or -m, which may follow other letters. */
const endsOptions = /^([^-]|-$|-[a-zA-Z]*[cm]$)/
const takesValue = /^-[WX]$/

/** `mode` is "script", "c", "m" or "-". `target` is the script, code or module, and `rest` has its arguments. */
function parseArguments(args: ReadonlyArray<string>) {
  const at = args.findIndex((word, index) => endsOptions.test(word) && !takesValue.test(args[index - 1] ?? ""))
  const [first = "-", ...rest] = at < 0 ? [] : args.slice(at)
  const mode = first.startsWith("-") ? first.slice(-1) : "script"
  const target = mode === "c" || mode === "m" ? (rest.shift() ?? "") : first

  const options = at < 0 ? args : args.slice(0, at + 1)
  const unbuffered = options.some((word) => /^-[a-zA-Z]*u/.test(word))
  const wantsVersion = at < 0 && args.some((word) => /^(-V+|--version)$/.test(word))
  return { mode, target, rest, unbuffered, wantsVersion }
}

export const python: Program = function* (process, args) {
  const { files, kernel } = process
  const { mode, target, rest, unbuffered, wantsVersion } = parseArguments(args)
  if (wantsVersion) {
    yield* process.write(`Python ${versionOf(process)}\n`)
    return 0
  }
  if (mode === "m" && target === "pip") return yield* pip(process, rest)
  if (mode === "m" && target === "venv") {
    const folder = process.path(rest.findLast((word) => !word.startsWith("-")) ?? ".")
    for (const name of ["python", "python3", "pip", "pip3"])
      installFile(files, `${folder}/bin/${name}`, programHeader, 0o755)
    installFile(files, `${folder}/bin/activate`, `export VIRTUAL_ENV="${folder}" PATH="${folder}/bin:$PATH"\n`)
    return 0
  }

  const needsNoFile = process.env.has("PYTHON_VERSION") && (mode === "c" || mode === "-" || target === "http.server")
  const mayLackFiles = !kernel.hasAllFiles && !needsNoFile && !(mode === "script" && files.find(process.path(target)))
  if (mayLackFiles || (mode === "m" && /^(compileall|ensurepip|build|pytest|unittest)$/.test(target)))
    return yield* kernel.unsimulated(process, args)

  const setup = {
    mode,
    unbuffered,
    target: textOf(target),
    args: rest.map(textOf),
    version: versionOf(process),
    sites: sitePackages(process).map(textOf),
  }
  announce(assets)
  return yield* interpret(
    process,
    setup,
    (host) => new MicroPython(wasmModule(assets.module), host, asset(assets.snapshot)),
  )
}
