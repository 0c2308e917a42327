import type { FileSystem, User } from "./file-system.ts"

interface Files {
  find(path: string): ReturnType<FileSystem["find"]>
}

export interface Account extends User {
  readonly name: string
  readonly home: string
  /** The login shell, or "" if none is given. */
  readonly shell: string
}

/** The accounts of /etc/passwd. */
export function accountsOf(files: Files): ReadonlyArray<Account> {
  return linesOf(files, "/etc/passwd").flatMap(([name = "", , uid, gid, , home = "/", shell = ""]) =>
    uid === undefined ? [] : [{ name, uid: Number(uid), gid: Number(gid), home, shell }],
  )
}

export const groupsOf = (
  files: Files,
): ReadonlyArray<{ readonly name: string; readonly gid: number; readonly members: ReadonlyArray<string> }> =>
  linesOf(files, "/etc/group").flatMap(([name = "", , gid, members = ""]) =>
    gid === undefined ? [] : [{ name, gid: Number(gid), members: members.split(",") }],
  )

function linesOf(files: Files, path: string): ReadonlyArray<ReadonlyArray<string>> {
  const entry = files.find(path)
  return entry?.type === "file" ? entry.data.split("\n").map((line) => line.split(":")) : []
}

export const userName = (files: Files, uid: number): string =>
  accountsOf(files).find((account) => account.uid === uid)?.name ?? String(uid)
export const groupName = (files: Files, gid: number): string =>
  groupsOf(files).find((group) => group.gid === gid)?.name ?? String(gid)

/** The account for "redis", "1000" or "1000:www-data". Undefined if there is no such name. */
export function userOf(files: Files, text: string): Account | undefined {
  const [user = "", group] = text.split(":")
  const accounts = accountsOf(files)
  const account = accounts.find(({ name }) => name === user) ?? accounts.find(({ uid }) => String(uid) === user)
  if (account === undefined && !/^\d+$/.test(user)) return undefined
  const gid = group === undefined || group === "" ? undefined : groupId(files, group)
  if (group && gid === undefined) return undefined
  const { name = user, uid = Number(user), home = "/", gid: own = 0, shell = "" } = account ?? {}
  const groups = group ? [] : groupsOf(files).flatMap((entry) => (entry.members.includes(name) ? entry.gid : []))
  return { name, uid, gid: gid ?? own, groups, home, shell }
}

/** Why a container cannot run as "redis", "1000" or "1000:www-data", in the engine's words. */
export function userError(files: Files, text: string): string | undefined {
  const [, user = "", group = ""] = /^([^:]*):?(.*)$/.exec(text) ?? []
  if (!/^\d+$/.test(user) && !accountsOf(files).some(({ name }) => name === user))
    return `unable to find user ${user}: no matching entries in passwd file`
  if (group !== "" && groupId(files, group) === undefined)
    return `unable to find group ${group}: no matching entries in group file`
  return Math.max(Number(user) || 0, Number(group) || 0) < 2 ** 31
    ? undefined
    : "uids and gids must be in range 0-2147483647"
}

export const groupId = (files: Files, text: string): number | undefined =>
  groupsOf(files).find(({ name }) => name === text)?.gid ?? (/^\d+$/.test(text) ? Number(text) : undefined)
