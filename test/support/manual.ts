import { readdirSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("../..", import.meta.url))

/** The manual's pages, relative to the repository. */
export const manualPages: ReadonlyArray<string> = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".md"))
  .map((path) => join("docs", path))

/** The full path of the page `NAME.md`, in whichever folder it is. */
export function pathOfPage(name: string): string {
  const page = manualPages.find((path) => basename(path) === `${name}.md`)
  if (page === undefined) throw new Error(`the manual has no page ${name}.md`)
  return join(root, page)
}

export const readPage = (name: string): string => readFileSync(pathOfPage(name), "utf8")
