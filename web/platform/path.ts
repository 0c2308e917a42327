import { resolve as resolveFrom } from "pathe"

export { basename, dirname, isAbsolute, join, relative } from "pathe"

export const isWindows = false

/** The folder in which the terminal begins, and whose files the editor shows. */
export const home = "/project"

let workingDirectory = home

export function chdir(directory: string): void {
  workingDirectory = directory
}

export const resolve = (...paths: ReadonlyArray<string>): string => resolveFrom(workingDirectory, ...paths)
