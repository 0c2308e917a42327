import { readdirSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { describe, expect, it } from "vitest"
import { commands, optionNames } from "../../../raft/testing/index.ts"

const folder = fileURLToPath(new URL(".", import.meta.url))
const page = readFileSync(new URL("../../../docs/concepts/raft.md", import.meta.url), "utf8")

describe("docs/concepts/raft.md", () => {
  it("lists every script, and no other", () => {
    const list = page.slice(page.indexOf("## Example scripts"))
    const listed = [...list.matchAll(/\]\(\.\.\/\.\.\/test\/raft\/golden\/([a-z0-9-]+\.txt)\)/g)].map(
      ([, name]) => name,
    )
    const files = readdirSync(folder).filter((name) => name.endsWith(".txt"))
    expect(listed.sort()).toEqual(files.sort())
    expect(page).toContain(`has ${files.length} scripts`)
  })

  it("explains every command and names every setting", () => {
    for (const [name, { usage, summary }] of commands) {
      const written = `${name} ${usage}`.trim().replaceAll("|", "\\|")
      expect(page).toContain(`| \`${written}\` | ${summary} |`)
    }
    expect(page).toContain(`| ${optionNames.join(", ")} |`)
  })
})
