// `npx vitest run test/docs/upgrading.test.ts --update` writes the table.
import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { features } from "../../core/model/features.ts"

it("docs/guides/upgrading.md lists each feature with its release and who needs it, the newest first", async () => {
  const head = "| release | on | features |\n|---|---|---|\n"
  const sorted = Object.values(features).toSorted((a, b) => b.since.localeCompare(a.since, "en", { numeric: true }))
  const byNeed = new Map<string, Array<string>>()
  for (const { what, since, on } of sorted) {
    const need = `${since} | ${on}`
    byNeed.set(need, [...(byNeed.get(need) ?? []), what])
  }
  const rows = [...byNeed].map(([need, names]) => `| ${need} | ${names.join("; ")} |\n`)

  const [before, rest = ""] = readFileSync("docs/guides/upgrading.md", "utf8").split(head)
  const after = rest.replace(/^(\|.*\n)*/, "")
  await expect(before + head + rows.join("") + after).toMatchFileSnapshot("../../docs/guides/upgrading.md")
})
