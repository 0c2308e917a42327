import { parse } from "unbash"
import { SystemError } from "../../machine/files/error.ts"
import type { Run } from "../../machine/kernel/process.ts"
import { Return } from "./control.ts"
import type { Shell } from "./shell.ts"

export function* command(shell: Shell, args: ReadonlyArray<string>): Run<number> {
  const [option] = args
  if (option === "-v" || option === "-V")
    return yield* type(shell, shell.bash ? args.slice(1) : args.slice(1, 2), option === "-v")
  const words = args.filter((arg, at) => !(at === 0 && (arg === "-p" || arg === "--")))
  const [name = "", ...rest] = words
  const builtin = shell.builtins.get(name)
  if (builtin) return yield* builtin(shell, rest)
  if (name !== "") yield* shell.run(words)
  return name === "" ? 0 : shell.status
}

const reserved = new Set("if then else elif fi for while until do done case esac in { } !".split(" "))

export function* type(shell: Shell, names: ReadonlyArray<string>, brief: boolean): Run<number> {
  let status = 0
  const tellsKind = shell.bash && names[0] === "-t"
  for (const name of names.slice(Number(tellsKind))) {
    const what = reserved.has(name)
      ? "a shell keyword"
      : shell.functions.has(name)
        ? "a function"
        : shell.builtins.has(name)
          ? "a shell builtin"
          : undefined
    let path: string | undefined
    try {
      shell.process.env.set("PATH", shell.get("PATH") ?? "")
      path = what ? undefined : shell.process.kernel.which(shell.process, name)
      if (path && shell.process.files.find(path) === undefined) path = undefined
    } catch (error) {
      if (!(error instanceof SystemError)) throw error
    }
    if (what === undefined && path === undefined) {
      status = shell.bash ? 1 : 127
      if (!brief && !tellsKind) yield* shell.process.write(`${name}: not found\n`, 2)
    } else if (tellsKind) yield* shell.process.write(`${what?.replace(/.* /, "") ?? "file"}\n`)
    else yield* shell.process.write(brief ? `${path ?? name}\n` : `${name} is ${what ?? path}\n`)
  }
  return status
}

export function* source(shell: Shell, [name = "", ...args]: ReadonlyArray<string>): Run<number> {
  const { process, positional } = shell
  const path = name.includes("/") ? process.path(name) : findSource(shell, name)
  const text = process.files.read(path)
  if (args.length > 0) shell.positional = args
  try {
    yield* shell.script(parse(text), text)
  } catch (error) {
    if (!(error instanceof Return)) throw error
    shell.status = error.exitCode
  }
  if (args.length > 0) shell.positional = positional
  return shell.status
}

function findSource({ process }: Shell, name: string): string {
  const paths = (process.env.get("PATH") ?? "").split(":").map((folder) => `${folder}/${name}`)
  return [...paths, process.path(name)].find((path) => process.files.find(path)?.type === "file") ?? process.path(name)
}
