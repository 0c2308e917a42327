/** The replacement of a volume's data. The home changes only when the node has reported that it is done. */
export interface VolumeImport {
  /** Also the identity of the new copy. */
  readonly ID: string
  readonly To: string
  /** There is no archive: the volume is to be empty. */
  readonly IsEmpty?: true | undefined
}

export interface ImportOutcome {
  readonly ID: string
  readonly EndedAt: string
  readonly Error?: string | undefined
  /** The volume with the files that the node had before. */
  readonly SetAside?: string | undefined
}

/** The volume in which an unpacked archive waits for the tasks to stop. */
export const stagedName = (name: string, importId: string): string =>
  `${name.slice(0, 239)}.import-${importId.slice(0, 8)}`

/** The volume whose files a staged one will replace. */
export const replacedName = (staged: string): string => staged.slice(0, staged.lastIndexOf(".import-"))
