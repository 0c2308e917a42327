import type { Entry } from "../../../core/files/entry.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { parseOptions } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import { join } from "../../docker/files/paths.ts"
import { groupId, userOf } from "../../docker/files/users.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { timeOf } from "./date.ts"
import { checkOptions } from "./known-options.ts"
import { attempt, complain, fail } from "./tool.ts"

/** The new mode of "755", "u+x,go-w" or "a=rX". */
export function changedMode(text: string, entry: Entry): number {
  if (/^[0-7]+$/.test(text)) return Number.parseInt(text, 8)
  let { mode } = entry
  for (const part of text.split(",")) {
    const [, who = "", operator = "", letters = ""] = /^([ugoa]*)([-+=])([rwxXst]*|[ugo])$/.exec(part) ?? []
    if (operator === "") throw new SystemError("EINVAL")
    const isRunnable = entry.type === "folder" || (mode & 0o111) !== 0
    const copied = /[ugo]/.test(letters) ? (mode >> (6 - 3 * "ugo".indexOf(letters))) & 7 : 0
    const bits =
      copied |
      (letters.includes("r") ? 4 : 0) |
      (letters.includes("w") ? 2 : 0) |
      (letters.includes("x") || (letters.includes("X") && isRunnable) ? 1 : 0)
    const places = who === "" || who.includes("a") ? "ugo" : who
    let mask = letters.includes("t") ? 0o1000 : 0
    for (const [at, place] of [..."ugo"].entries()) if (places.includes(place)) mask |= bits << (6 - 3 * at)
    if (letters.includes("s")) mask |= (places.includes("u") ? 0o4000 : 0) | (places.includes("g") ? 0o2000 : 0)
    let whole = 0
    for (const [at, place] of [..."ugo"].entries()) if (places.includes(place)) whole |= 7 << (6 - 3 * at)
    mode = operator === "+" ? mode | mask : operator === "-" ? mode & ~mask : (mode & ~whole) | mask
  }
  return mode
}

/** Changes entries, with -R all below them. */
function* changing(
  process: Process,
  options: ReadonlyMap<string, string>,
  names: ReadonlyArray<string>,
  change: (entry: Entry) => Partial<Entry>,
): Run<number> {
  let status = 0
  const apply = function* (path: string): Run<void> {
    const entry = process.files.get(path, !options.has("R"))
    yield* process.step()
    if (entry.type !== "symlink") process.files.change(path, change(entry))
    if (options.has("R") && entry.type === "folder")
      for (const [name] of process.files.list(path)) yield* apply(join(path, name))
  }
  for (const name of names) status |= yield* attempt(process, name, () => apply(process.path(name)))
  return status
}

/** What `--reference=FILE` names. */
function modelOf(process: Process): Entry | undefined {
  const path = process.argv.find((word) => word.startsWith("--reference="))?.replace(/^.*?=/, "")
  return path === undefined ? undefined : process.files.get(process.path(path))
}

export const chmod: Program = (process, args) => {
  // A mode may begin as an option does.
  const isOption = (arg: string): boolean => /^-([Rvcf]+$|-(?!reference))/.test(arg)
  const line = parseOptions(args.filter(isOption), [])
  checkOptions(process, line)
  const [mode = "", ...names] = args.filter((arg) => !isOption(arg))
  return changing(process, line.options, names, (entry) => ({
    mode: modelOf(process)?.mode ?? changedMode(mode, entry),
  }))
}

export function* chown(process: Process, { options, operands: [given = "", ...names] }: CommandLine): Run<number> {
  const isGroup = process.name === "chgrp"
  const model = modelOf(process)
  if (model)
    return yield* changing(process, options, [given, ...names], () => ({
      gid: model.gid,
      ...(!isGroup && { uid: model.uid }),
    }))
  const [user = "", group] = isGroup ? ["", given] : given.split(":")
  const owner = user === "" ? undefined : userOf(process.files, user)
  const gid = group ? groupId(process.files, group) : group === "" ? owner?.gid : undefined
  if ((user !== "" && !owner) || (group && gid === undefined)) {
    yield* complain(process, user !== "" && !owner ? `unknown user ${user}` : `unknown group ${group}`)
    return 1
  }
  return yield* changing(process, options, names, () => ({
    ...(owner && { uid: owner.uid }),
    ...(gid !== undefined && { gid }),
  }))
}

export function* touch(process: Process, { options, operands }: CommandLine): Run<number> {
  let status = 0
  const stamp = options
    .get("t")
    ?.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(?:\.(\d\d))?$/, "$1-$2-$3 $4:$5:$6")
    .replace(/:$/, "")
  const model = options.get("r")
  const time = model
    ? process.files.get(process.path(model)).time
    : timeOf(options.get("d") ?? stamp ?? "now", process.kernel.wallClock)
  if (Number.isNaN(time)) return yield* fail(process, "touch: invalid date")
  for (const name of operands) {
    status |= yield* attempt(process, name, () => {
      const path = process.path(name)
      const isThere = process.files.find(path) !== undefined
      if (!isThere && options.has("c")) return undefined
      if (!isThere) process.files.write(path, "", { mode: 0o666 & ~process.umask })
      process.files.change(path, { time })
      return undefined
    })
  }
  return status
}
