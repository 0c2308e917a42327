import fc from "fast-check"
import { expect, it } from "vitest"
import { asText, type Item, type ReportDocument } from "../../../rehearsal/report/document.ts"
import { asSummary } from "../../../rehearsal/report/summary.ts"
import { Checkout } from "../../client/deploy/project.ts"

const screen = { columns: 80, command: "drydock rehearse --details stack.yml" }

const documentOf = (items: ReadonlyArray<Item>): ReportDocument => ({
  name: "stack.yml",
  headline: "stack.yml",
  items,
  sections: [],
  cases: [],
})

const rowsOf = (text: string): number => text.replace(/.{80}(?=.)/g, "$&\n").split("\n").length

it("a summary fits 24 rows of 80 columns, keeps the worst problems, and says if it leaves any out", () => {
  const finding = fc.tuple(fc.constantFrom("problem", "note"), fc.nat(300))
  fc.assert(
    fc.property(fc.array(finding, { maxLength: 40, size: "max" }), (findings) => {
      const items = findings.map(
        ([verdict, length], at): Item => ({
          verdict,
          subject: "web",
          text: `<${at}>${"x".repeat(length)}`,
          details: ["why"],
        }),
      )
      const summary = asSummary(documentOf(items), "1 s", screen)
      expect(rowsOf(summary)).toBeLessThan(24)

      const problems = items.filter(({ verdict }) => verdict === "problem")
      const shown = problems.filter(({ text }) => summary.includes(text))
      expect(shown).toEqual(problems.slice(0, Math.max(1, shown.length)))
      expect(summary.includes("the other problems")).toBe(shown.length < problems.length)
      expect(summary.includes(screen.command)).toBe(summary !== asText(documentOf(items), "1 s"))
    }),
  )
})

it("a terminal gets the summary, and its last line prints what a pipe gets", async () => {
  const shop = new Checkout()
  shop.save(
    {
      db: { image: "postgres:17", environment: ["POSTGRES_PASSWORD=x"], volumes: ["data:/var/lib/postgresql/data"] },
      web: { image: "nginx:1.27", ports: ["80:80"] },
    },
    { volumes: { data: {} } },
  )
  const args = [..."rehearse --offline --as drydock --managers 1 --workers 1".split(" "), `${shop.folder}/compose.yaml`]
  const piped = await shop.run(...args)
  shop.parts = { isTerminal: true, columns: 80 }
  const summary = await shop.run(...args)
  expect(summary.code).toBe(piped.code)
  expect(rowsOf(summary.text)).toBeLessThan(24)

  const whole = await shop.run(...(/drydock (.*)\n$/.exec(summary.text)?.[1] ?? "").split(" "))
  const withoutTime = (text: string): string => text.replace(/\([^(]*\)\n/, "")
  expect(withoutTime(whole.text)).toBe(withoutTime(piped.text))
})
