import { SystemError } from "../../docker/files/error.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { NotSimulated, warn } from "../tools/refusal.ts"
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

export function findProgram(shell: Shell, name: string): string | undefined {
  const { process } = shell
  try {
    process.env.set("PATH", shell.get("PATH") ?? "")
    const path = process.kernel.which(process, name)
    return process.files.find(path) && path
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    return undefined
  }
}

export function* type(shell: Shell, names: ReadonlyArray<string>, brief: boolean): Run<number> {
  let status = 0
  const option = shell.bash && names[0]?.startsWith("-") ? names[0] : undefined
  if (option && !/^-[tpP]$/.test(option)) throw new NotSimulated(`type ${option}`)
  const tellsKind = option === "-t"
  for (const name of names.slice(option ? 1 : 0)) {
    const what =
      option === "-P"
        ? undefined
        : reserved.has(name)
          ? "a shell keyword"
          : shell.functions.has(name)
            ? "a function"
            : shell.builtins.has(name)
              ? "a shell builtin"
              : undefined
    const path = what ? undefined : findProgram(shell, name)
    if (what === undefined && path === undefined) {
      status = shell.bash ? 1 : 127
      if (!brief && !option) yield* shell.process.write(`${name}: not found\n`, 2)
    } else if (tellsKind) yield* shell.process.write(`${what?.replace(/.* /, "") ?? "file"}\n`)
    else if (option) yield* shell.process.write(path ? `${path}\n` : "")
    else yield* shell.process.write(brief ? `${path ?? name}\n` : `${name} is ${what ?? path}\n`)
  }
  return status
}

/** A script may also come through a descriptor: `source <(command)`. */
export function* readScript(process: Process, path: string): Run<string> {
  const [, fd] = /^\/dev\/(?:stdin|fd\/(\d+))$/.exec(path) ?? []
  return fd || path === "/dev/stdin" ? yield* process.readAll(Number(fd ?? 0)) : process.files.read(path)
}

export function* source(shell: Shell, [name = "", ...args]: ReadonlyArray<string>): Run<number> {
  const { process, positional } = shell
  const path = name.includes("/") ? process.path(name) : findSource(shell, name)
  if (process.kernel.unknownFiles.has(path)) {
    warn(process, `the contents of ${name}`)
    return 0
  }
  const text = yield* readScript(process, path)
  shell.frames = [{ name: "source", file: name }, ...shell.frames]
  if (args.length > 0) shell.positional = args
  try {
    yield* shell.evaluate(text)
  } catch (error) {
    if (!(error instanceof Return)) throw error
    shell.status = error.exitCode
  } finally {
    shell.frames = shell.frames.slice(1)
  }
  if (args.length > 0) shell.positional = positional
  return shell.status
}

function findSource({ process }: Shell, name: string): string {
  const paths = (process.env.get("PATH") ?? "").split(":").map((folder) => `${folder}/${name}`)
  return [...paths, process.path(name)].find((path) => process.files.find(path)?.type === "file") ?? process.path(name)
}
