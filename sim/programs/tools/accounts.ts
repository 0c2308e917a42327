import type { CommandLine } from "../../docker/engine/options.ts"
import type { FileSystem } from "../../docker/files/file-system.ts"
import { accountsOf, groupId, groupsOf } from "../../docker/files/users.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { makeFolders } from "./copy.ts"
import { complain, fail, hasOption, optionOf, tool } from "./tool.ts"

const nobody = 65_534

function free(taken: ReadonlyArray<number>, from: number, step = 1): number {
  let number = from
  while (taken.includes(number)) number += step
  return number
}

const isSystem = (line: CommandLine): boolean => hasOption(line, "S", "r", "system")

/** `useradd` and `groupadd` count the system's numbers downwards; the others upwards from `first`. */
function nextId({ name }: Process, line: CommandLine, taken: ReadonlyArray<number>, first: number): number {
  if (!isSystem(line)) return free(taken, 1_000)
  return name.endsWith("add") ? free(taken, 999, -1) : free(taken, first)
}

/** Puts a user into a group, too. */
function join(files: FileSystem, user: string, group: string): void {
  const lines = files.read("/etc/group").split("\n")
  const joined = (line: string) => (/:$/.test(line) ? `${line}${user}` : `${line},${user}`)
  files.write("/etc/group", lines.map((line) => (line.startsWith(`${group}:`) ? joined(line) : line)).join("\n"))
}

/** The number that these options ask for, if somebody has it. */
function takenId(line: CommandLine, ids: ReadonlyArray<number>, ...names: ReadonlyArray<string>): string | undefined {
  const id = optionOf(line, ...names)
  return id !== undefined && ids.includes(Number(id)) && !hasOption(line, "o", "non-unique") ? id : undefined
}

function refuse(process: Process, kind: "UID" | "GID", id: string): Run<number> {
  if (process.name === "useradd") return fail(process, `useradd: UID ${id} is not unique`, 4)
  if (process.name === "groupadd") return fail(process, `groupadd: GID '${id}' already exists`, 4)
  return fail(process, `${process.name}: ${kind.toLowerCase()} '${id}' in use`)
}

/** Debian's `adduser` and `addgroup` do not know busybox's options. Images that are not known have both kinds. */
const withoutBusyboxOptions =
  (program: Program): Program =>
  (process, args) => {
    const wrong = args.find((word) => /^-[DSHG]+$/.test(word))
    const isDebian = process.files.find("/etc/debian_version") && !process.files.find("/bin/busybox")
    return wrong && isDebian
      ? fail(process, `Option ${wrong.charAt(1).toLowerCase()} is ambiguous`)
      : program(process, args)
  }

/** busybox's `addgroup`, and `groupadd`. */
function* addGroup(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const [name = "", group] = line.operands
  const groups = groupsOf(files)
  if (group !== undefined) join(files, name, group)
  else if (groups.some((one) => one.name === name)) {
    yield* complain(process, `group '${name}' in use`)
    return 1
  } else {
    const gids = groups.map(({ gid }) => gid)
    const taken = takenId(line, gids, "g", "gid")
    if (taken && !hasOption(line, "f", "force")) return yield* refuse(process, "GID", taken)
    const gid = optionOf(line, "g", "gid") ?? nextId(process, line, gids, 101)
    files.write("/etc/group", `${name}:x:${gid}:\n`, { append: true })
  }
  return 0
}

/** busybox's and Debian's `adduser`, and `useradd`, which makes a home only when it is told to. */
function* addUser(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const isUseradd = process.name === "useradd"
  const [name = "", group] = line.operands
  const accounts = accountsOf(files)
  if (group !== undefined) {
    join(files, name, group)
    return 0
  }
  if (accounts.some((one) => one.name === name)) {
    yield* complain(process, `user '${name}' in use`)
    return 1
  }
  const own = isUseradd ? optionOf(line, "g", "gid") : optionOf(line, "G", "ingroup", "gid")
  if (own && groupId(files, own) === undefined) {
    yield* complain(process, `unknown group ${own}`)
    return 1
  }
  const uids = accounts.map(({ uid }) => uid)
  const taken = takenId(line, uids, "u", "uid")
  if (taken) return yield* refuse(process, "UID", taken)
  const uid = Number(optionOf(line, "u", "uid") ?? nextId(process, line, uids, 100))
  const hasNoGroup = !isUseradd && isSystem(line) && !line.options.has("group")
  const gids = groupsOf(files).map(({ gid }) => gid)
  const gid =
    (own && groupId(files, own)) || (hasNoGroup ? nobody : free(gids, uid, isUseradd && isSystem(line) ? -1 : 1))
  if (!own && !hasNoGroup) files.write("/etc/group", `${name}:x:${gid}:\n`, { append: true })
  const home = optionOf(line, "h", "d", "home", "home-dir") ?? `/home/${name}`
  const shell = optionOf(line, "s", "shell") ?? (isSystem(line) ? "/sbin/nologin" : "/bin/sh")
  files.write("/etc/passwd", `${name}:x:${uid}:${gid}::${home}:${shell}\n`, { append: true })
  const hasHome = isUseradd
    ? line.options.has("m") || line.options.has("create-home")
    : !line.options.has("H") && !line.options.has("no-create-home")
  if (hasHome && files.find(home) === undefined) {
    makeFolders(process, home)
    files.change(home, { uid, gid })
  }
  for (const one of (isUseradd ? optionOf(line, "G", "groups")?.split(",") : undefined) ?? []) join(files, name, one)
  return 0
}

/** `usermod` and `groupmod`: another number or name, and further groups. */
function* modify(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const [name = ""] = line.operands
  const isUser = process.name === "usermod"
  const path = isUser ? "/etc/passwd" : "/etc/group"
  const rows = files
    .read(path)
    .split("\n")
    .map((row) => row.split(":"))
  const row = rows.find(([first]) => first === name)
  if (row === undefined)
    return yield* fail(process, `${process.name}: ${isUser ? "user" : "group"} '${name}' does not exist`, 6)
  const gid = groupId(files, optionOf(line, "g", "gid") ?? "")?.toString()
  const changed = isUser
    ? [
        optionOf(line, "l"),
        "",
        optionOf(line, "u", "uid"),
        gid,
        "",
        optionOf(line, "d", "home"),
        optionOf(line, "s", "shell"),
      ]
    : [optionOf(line, "n"), "", gid]
  for (const [at, value] of changed.entries()) if (value) row[at] = value
  files.write(path, rows.map((one) => one.join(":")).join("\n"))
  for (const group of optionOf(line, "G", "groups")?.split(",") ?? []) join(files, name, group)
  return 0
}

/** `userdel` and `deluser` take the user's own group too; `groupdel` and `delgroup` a group. */
function* remove(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const [name = "", group] = line.operands
  const isUser = process.name.includes("user")
  const account = accountsOf(files).find((one) => one.name === name)
  // Images that are not known may have anybody, and those on Ubuntu its user.
  const mayBeThere = files.find("/usr/bin/apt") && (name === "ubuntu" || files.find("/bin/busybox"))
  if (!mayBeThere && (isUser || group ? !account : groupId(files, name) === undefined))
    return yield* fail(process, `${process.name}: ${isUser ? "user" : "group"} '${name}' does not exist`, 6)
  const change = (path: string, row: (fields: Array<string>) => ReadonlyArray<string> | undefined): void => {
    const rows = files.read(path).split("\n").filter(Boolean)
    files.write(path, rows.map((one) => row(one.split(":"))?.join(":").concat("\n") ?? "").join(""))
  }
  change("/etc/group", (fields) => {
    if (group === undefined && fields[0] === name) return undefined
    const members = fields[3]?.split(",").filter((one) => one !== name || (group ?? fields[0]) !== fields[0])
    return [...fields.slice(0, 3), members?.join(",") ?? ""]
  })
  if (!isUser || group !== undefined) return 0
  change("/etc/passwd", (fields) => (fields[0] === name ? undefined : fields))
  const home = account?.home ?? ""
  if (hasOption(line, "r", "remove", "remove-home") && home.startsWith("/home/"))
    yield* process.wait(process.spawn(["rm", "-rf", home]))
  return 0
}

const valued = ["u", "g", "G", "s", "c", "k", "uid", "gid", "groups", "shell", "gecos", "ingroup", "home", "home-dir"]

export const accountTools = [
  ["addgroup", withoutBusyboxOptions(tool(addGroup, ["g", "gid"]))],
  ["groupadd", tool(addGroup, ["g", "gid"])],
  ["adduser", withoutBusyboxOptions(tool(addUser, [...valued, "h"]))],
  ...["userdel", "deluser", "groupdel", "delgroup"].map((name) => [name, tool(remove)] as const),
  ["usermod", tool(modify, [...valued, "d", "l"])],
  ["groupmod", tool(modify, ["g", "gid", "n"])],
  ["useradd", tool(addUser, [...valued, "d"])],
] as const
