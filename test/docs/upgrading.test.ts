// `npx vitest run test/docs/upgrading.test.ts --update` writes the table.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { features } from "../../core/model/features.ts"

it("docs/upgrading.md lists each feature with its release and who needs it, the newest first", async () => {
  const head = "| feature | needs | on |\n|---|---|---|\n"
  const rows = Object.values(features)
    .toSorted((a, b) => b.since.localeCompare(a.since, "en", { numeric: true }))
    .map(({ what, since, on }) => `| ${what} | ${since} | ${on} |\n`)

  const [before, rest = ""] = readFileSync("docs/upgrading.md", "utf8").split(head)
  const after = rest.replace(/^(\|.*\n)*/, "")
  await expect(before + head + rows.join("") + after).toMatchFileSnapshot("../../docs/upgrading.md")
})
