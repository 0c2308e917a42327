// What the cluster knows of the host folders that a project mounts. The rules are in scheduler/folders/rules.ts.

/**
 * The states of a host folder. "unknown" means that the node cannot see its engine's files, or that the folder does not
 * respond.
 */
export const folderStates = ["missing", "empty", "filled", "unknown"] as const

export type FolderState = (typeof folderStates)[number]

export const isBlank = (state: FolderState | undefined): boolean => state === "missing" || state === "empty"

/** Names that do not count as content. A folder with only these, sockets and empty folders is empty. */
export const placeholderNames: ReadonlyArray<string> = ["lost+found", ".gitkeep", ".gitignore", ".keep"]

/**
 * Whether a name in an order is a host folder's path. A folder is inspected like a volume, and no volume's name has a
 * slash.
 */
export const isFolderName = (name: string): boolean => name.startsWith("/")

/** Whether a path fits into a node's report. */
export const isReportablePath = (path: string): boolean => path.length <= 255 && !/[\p{Cc}\p{Cs}]/u.test(path)

export const folderStorages = ["local", "network", "memory"] as const

/** The facts that distinguish a folder from a copy of it. A node leaves out those that it does not know. */
export interface FolderFacts {
  /** The folder's path with symbolic links resolved. */
  readonly RealPath?: string
  readonly Inode?: string
  /** The folder's birth time, in nanoseconds. Some file systems have none, and most NFS clients do not pass it on. */
  readonly Birth?: string
  readonly Storage?: (typeof folderStorages)[number]
}

/**
 * How two nodes' folders are related. "clone" means that both are local and have the same identity, so the disk was
 * moved or cloned.
 */
export type FolderRelation = "shared" | "clone" | "copy" | "unknown"

export const haveSameIdentity = (a: FolderFacts = {}, b: FolderFacts = {}): boolean =>
  a.Inode !== undefined && a.Inode === b.Inode && (!a.Birth || !b.Birth || a.Birth === b.Birth)

export function compareFolders(a: FolderFacts = {}, b: FolderFacts = {}): FolderRelation {
  const onNetwork = [a, b].filter(({ Storage }) => Storage === "network").length
  if (onNetwork === 2) return "shared"
  if (!a.Inode || !b.Inode || !a.Storage || !b.Storage) return "unknown"
  if (!haveSameIdentity(a, b)) return "copy"
  return onNetwork === 1 ? "shared" : "clone"
}

/** A node's report about a folder. It has `Facts` if the folder has files, or is an empty share. */
export interface FolderLook {
  readonly State: FolderState
  readonly Facts?: FolderFacts
}

/** A database server that is not a task of a project, as its node reports it. */
export interface StandaloneServer {
  readonly Container: string
  readonly Family: string
  /** The server's data directory, below the share or folder that the node was asked about. It starts with a slash. */
  readonly Directory: string
  /** Set if the server's data directory is unknown, and may be anywhere at or below `Directory`. */
  readonly MayBeBelow?: true
  /**
   * Set if only the container's mount point suggests a database. It then holds back only a database that has not run on
   * the data yet.
   */
  readonly HasOnlyMountPoint?: true
  /** Advice on how to stop the server from using the data. */
  readonly Remedy: string
}

/** The most standalone servers in one report. */
export const standaloneServers_max = 20

type ByPath<A> = Readonly<Record<string, A>>
type ByPathAndNode<A> = ByPath<Readonly<Record<string, A>>>

/** A survey that asks all nodes what they have in a task's host folders, with the answers so far. */
export interface FolderSurvey {
  readonly Answers: ByPathAndNode<FolderState>
  readonly Facts?: ByPathAndNode<FolderFacts>
  /** The folders that are now empty at the replica's home, but are still the same ones that had files. */
  readonly Emptied?: ReadonlyArray<string>
  /** The standalone servers, by share or shared folder and by node (scheduler/folders/standalone-servers.ts). */
  readonly Servers?: ByPathAndNode<ReadonlyArray<StandaloneServer>>
  /** Set while the task waits for more answers. */
  readonly IsOpen?: true
}

/** Why the folder on which a replica has started may not have its data. */
export type FolderDoubt =
  /** `Node` has the folder on which the replica ran before. "twin" is the stored name of the relation "clone". */
  | { readonly Kind: "copy" | "twin"; readonly Node: string }
  /** The folder on the replica's own node had files, but was empty at a restart. */
  | { readonly Kind: "emptied"; readonly Former: FolderFacts }

/** The node on which a replica last ran, and what is known of its host folders. */
export interface FolderHome {
  readonly Node: string
  /** The replica's folders that may have files on that node. */
  readonly Paths: ReadonlyArray<string>
  /** The folders that were seen to have files. */
  readonly Filled?: ByPath<FolderFacts>
  /** What other nodes had at a database's paths while it ran. Nodes that lack the path are left out. */
  readonly Elsewhere?: ByPathAndNode<FolderLook>
  /** The folders that were empty when the replica started here, each with the node that has the files. */
  readonly Left: ByPath<string>
  readonly Doubts?: ByPath<FolderDoubt>
  /** The folders that were emptied while the user had stopped the replica, before its last start. */
  readonly Reset?: ReadonlyArray<string>
  /** For a database that is started by a script: the folders that had files at its last start. */
  readonly StartedOnFiles?: ReadonlyArray<string>
  /**
   * The folders that the database's own script may have emptied since they last had files
   * (scheduler/folders/emptied.ts).
   */
  readonly SelfEmptied?: ReadonlyArray<string>
  /**
   * Set if the service was removed after the replica last ran. Meanwhile the folder may have been moved, or given to
   * another container.
   */
  readonly WasRemoved?: true
  /** Set if the service was stopped or scaled to 0 after the replica last ran. */
  readonly WasStopped?: true
}
