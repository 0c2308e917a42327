/*
 * Handles a database whose own script empties its folder, as a standby does before it copies its primary. The database
 * starts on the empty folder, with a warning, only if all of these hold:
 *
 * 1. It is still the same folder, and not the mount point of a missing disk.
 * 2. The compose file gives it a shell or a script to run (`scriptedFoldersOf` in rules.ts).
 * 3. The container under which the folder became empty had started on files.
 *
 * That lasts until the folder has files again.
 */

import { type FolderFacts, type FolderHome, type FolderLook, haveSameIdentity } from "../../core/model/data/folders.ts"
import { isTerminal, type Task } from "../../core/model/task.ts"

/** Rule 1: whether the empty folder is the one that had the files. */
export const isSameWhenEmpty = (home: FolderHome | undefined, path: string, facts: FolderFacts | undefined): boolean =>
  haveSameIdentity(home?.Filled?.[path], facts) && home?.Filled?.[path]?.Storage === facts?.Storage

/** Whether the task's survey has found the folder empty, and the task may start on it at its home. */
export const mayStartEmpty = ({ Folders }: Task, home: FolderHome | undefined, path: string): boolean =>
  Boolean(Folders?.Emptied?.includes(path) && home?.SelfEmptied?.includes(path))

function withSelfEmptied(home: FolderHome, path: string, isSet: boolean): FolderHome | undefined {
  const { SelfEmptied = [], ...rest } = home
  if (SelfEmptied.includes(path) === isSet) return undefined
  const paths = isSet ? [...SelfEmptied, path] : SelfEmptied.filter((other) => other !== path)
  return paths.length > 0 ? { ...rest, SelfEmptied: paths } : rest
}

/**
 * The folder home after its node has reported on the folder while the database runs. Undefined if it does not change.
 */
export function homeAfterLook(home: FolderHome, path: string, look: FolderLook): FolderHome | undefined {
  if (look.State === "filled") return withSelfEmptied(home, path, false)
  const isOwnDoing = look.State === "empty" && home.StartedOnFiles?.includes(path)
  return isOwnDoing && isSameWhenEmpty(home, path, look.Facts) ? withSelfEmptied(home, path, true) : undefined
}

/**
 * Applies rule 3 to a container that exits before its node has checked the folder again: the folder counts as emptied
 * by its own script, and the next survey shows whether files are left. This does not apply if the node did not see the
 * exit, since somebody else may have emptied the folder since.
 */
export function homeAfterEnd(home: FolderHome, before: Task, after: Task, paths: ReadonlyArray<string>): FolderHome {
  const { State, ContainerStatus, Failure } = after.Status
  if (isTerminal(before.Status.State) || !isTerminal(State) || after.NodeID !== home.Node) return home
  const hasRun = before.Status.State === "running" || State === "complete" || Boolean(ContainerStatus?.ExitCode)
  const isSeen = State !== "orphaned" && Failure?.Type !== "node-restarted" && Failure?.Type !== "engine-down"
  if (!hasRun || !isSeen) return home

  // A task keeps its survey until it is reported as running.
  const startedOnFiles = (path: string): boolean =>
    after.Folders ? after.Folders.Answers[path]?.[home.Node] === "filled" : Boolean(home.StartedOnFiles?.includes(path))
  return paths.filter(startedOnFiles).reduce((next, path) => withSelfEmptied(next, path, true) ?? next, home)
}
