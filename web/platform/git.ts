import type { filesAt as onNode } from "../../rehearsal/git.ts"

/** A page has no repository. */
export const filesAt: typeof onNode = () => undefined

export const repositoryRoot = (folder: string): string => folder
