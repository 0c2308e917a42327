import type { Actor } from "../history.ts"

/**
 * An import in progress, which replaces a volume's data. The home changes only when the node has reported that it is
 * done.
 */
export interface VolumeImport {
  /** The import's ID, which also becomes the identity of the new copy. */
  readonly ID: string
  readonly To: string
  /** Set if there is no archive, and the volume is to be emptied. */
  readonly IsEmpty?: true | undefined
  /** For the history: the volume's home when the import began, and who asked for the import. */
  readonly From?: string | undefined
  readonly By?: Actor | undefined
}

export interface ImportOutcome {
  readonly ID: string
  readonly EndedAt: string
  readonly Error?: string | undefined
  /** The volume that now holds the files which the node had before. */
  readonly SetAside?: string | undefined
}

/** The name of the volume that holds an unpacked archive until the tasks have stopped. */
export const stagedName = (name: string, importId: string): string =>
  `${name.slice(0, 239)}.import-${importId.slice(0, 8)}`

/** The name of the volume whose files a staged one will replace. It reverses `stagedName`, unless that cut the name. */
export const replacedName = (staged: string): string => staged.slice(0, staged.lastIndexOf(".import-"))
