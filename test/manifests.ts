import { readFileSync } from "node:fs"

const manifestOf = (folder: string) =>
  JSON.parse(readFileSync(new URL(`../${folder}/package.json`, import.meta.url), "utf8"))

/** The versions of the packages that the root and its workspaces need at run time, by name. */
export const bundledDependencies = (): Record<string, string> =>
  Object.assign({}, ...[".", ...manifestOf(".").workspaces].map((folder) => manifestOf(folder).dependencies))
