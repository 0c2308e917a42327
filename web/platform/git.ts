import type { filesAt as onNode } from "../../cli/rehearse/git.ts"

/** A page has no repository. */
export const filesAt: typeof onNode = () => undefined

export const repositoryRoot = (folder: string): string => folder
