// What the cluster knows of the host folders that a project mounts. The rules are in scheduler/folders/rules.ts.

/** "unknown": the node cannot see its engine's files, or the folder does not respond. */
export const folderStates = ["missing", "empty", "filled", "unknown"] as const

export type FolderState = (typeof folderStates)[number]

export const isBlank = (state: FolderState | undefined): boolean => state === "missing" || state === "empty"

/** A folder with only these, sockets and empty folders is empty. */
export const placeholderNames: ReadonlyArray<string> = ["lost+found", ".gitkeep", ".gitignore", ".keep"]

/** A folder is inspected like a volume, with its path as the name. No volume's name has a slash. */
export const isFolderName = (name: string): boolean => name.startsWith("/")

/** Whether a path fits into a node's report. */
export const isReportablePath = (path: string): boolean => path.length <= 255 && !/[\p{Cc}\p{Cs}]/u.test(path)

export const folderStorages = ["local", "network", "memory"] as const

/** What tells a folder from a copy of it. A node leaves out what it does not know. */
export interface FolderFacts {
  /** Without symbolic links. */
  readonly RealPath?: string
  readonly Inode?: string
  /** In nanoseconds. Some file systems have none, and most NFS clients do not pass it on. */
  readonly Birth?: string
  readonly Storage?: (typeof folderStorages)[number]
}

/** "twin": both are local and have one identity, so the disk was either moved or cloned. */
export type FolderRelation = "shared" | "twin" | "copy" | "unknown"

export const haveSameIdentity = (a: FolderFacts = {}, b: FolderFacts = {}): boolean =>
  a.Inode !== undefined && a.Inode === b.Inode && (!a.Birth || !b.Birth || a.Birth === b.Birth)

/** How the folders of two nodes are related. */
export function compareFolders(a: FolderFacts = {}, b: FolderFacts = {}): FolderRelation {
  const onNetwork = [a, b].filter(({ Storage }) => Storage === "network").length
  if (onNetwork === 2) return "shared"
  if (!a.Inode || !b.Inode || !a.Storage || !b.Storage) return "unknown"
  if (!haveSameIdentity(a, b)) return "copy"
  return onNetwork === 1 ? "shared" : "twin"
}

/** A node's answer about a folder. It has facts if it has files, or is an empty share. */
export interface FolderLook {
  readonly State: FolderState
  readonly Facts?: FolderFacts
}

/** A database's server that is no task of a project, as its node lists it. */
export interface StandaloneServer {
  readonly Container: string
  readonly Family: string
  /** Its data directory, below the share or folder that the node was asked about. It starts with a slash. */
  readonly Directory: string
  /** How to get it off the data. */
  readonly Remedy: string
}

/** The most of them in one report. */
export const standaloneServers_max = 20

type ByPath<A> = Readonly<Record<string, A>>
type ByPathAndNode<A> = ByPath<Readonly<Record<string, A>>>

/** The question to all nodes what they have in a task's folders. */
export interface FolderSurvey {
  readonly Answers: ByPathAndNode<FolderState>
  readonly Facts?: ByPathAndNode<FolderFacts>
  /** The folders that are empty at its home, and still the same ones that had files. */
  readonly Emptied?: ReadonlyArray<string>
  /** By share or shared folder (scheduler/folders/standalone-servers.ts). */
  readonly Servers?: ByPathAndNode<ReadonlyArray<StandaloneServer>>
  /** The task still waits for answers. */
  readonly IsOpen?: true
}

/** Why the folder on which a replica has started may not have its data. */
export type FolderDoubt =
  /** `Node` has the folder on which it ran before. */
  | { readonly Kind: "copy" | "twin"; readonly Node: string }
  /** The folder on its own node had files, and was empty at a restart. */
  | { readonly Kind: "emptied"; readonly Former: FolderFacts }

/** Where a replica has last run. */
export interface FolderHome {
  readonly Node: string
  /** Its folders that may have files there. */
  readonly Paths: ReadonlyArray<string>
  /** Those that were seen to have some. */
  readonly Filled?: ByPath<FolderFacts>
  /** What other nodes had at a database's paths while it ran. Those that lack the path are left out. */
  readonly Elsewhere?: ByPathAndNode<FolderLook>
  /** The folders that it has found empty, each with the node that has the files. */
  readonly Left: ByPath<string>
  readonly Doubts?: ByPath<FolderDoubt>
  /** The folders that were emptied while the user had stopped it, before its last start. */
  readonly Reset?: ReadonlyArray<string>
  /** Of a database with a script: the folders that had files at its last start. */
  readonly StartedOnFiles?: ReadonlyArray<string>
  /** Those that its own script may have emptied since they last had files (scheduler/folders/emptied.ts). */
  readonly SelfEmptied?: ReadonlyArray<string>
  /** Its service was removed since. Meanwhile the folder may have been moved, or given to another container. */
  readonly WasRemoved?: true
  /** Its service was stopped or scaled to 0 since. */
  readonly WasStopped?: true
}
