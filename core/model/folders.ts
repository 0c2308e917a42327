// What the cluster knows of the host folders that a project mounts. The rules are in scheduler/data/folders.ts.

/** "unknown": the node cannot see its engine's files, or the folder does not respond. */
export const folderStates = ["missing", "empty", "filled", "unknown"] as const

export type FolderState = (typeof folderStates)[number]

export const isBlank = (state: FolderState | undefined): boolean => state === "missing" || state === "empty"

/** A folder with only these, sockets and empty folders is empty. */
export const placeholderNames: ReadonlyArray<string> = ["lost+found", ".gitkeep", ".gitignore", ".keep"]

/** A folder is inspected like a volume, with its path as the name. No volume's name has a slash. */
export const isFolderName = (name: string): boolean => name.startsWith("/")

/** The question to all nodes what they have in a task's folders. */
export interface FolderSurvey {
  /** By path and node. A node's first answer stands, so that no database starts on a folder that is being copied. */
  readonly Answers: Readonly<Record<string, Readonly<Record<string, FolderState>>>>
  /** The task still waits for answers. */
  readonly IsOpen?: true
}

/** Where a replica has last run. */
export interface FolderHome {
  readonly Node: string
  /** Its folders that may have files there. */
  readonly Paths: ReadonlyArray<string>
  /** The folders that it has found empty, each with the node that has the files. */
  readonly Left: Readonly<Record<string, string>>
  /** Its service was removed since. Meanwhile the folder may have been moved, or given to another container. */
  readonly WasRemoved?: true
}
