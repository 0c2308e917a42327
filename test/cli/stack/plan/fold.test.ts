import fc from "fast-check"
import { expect, it } from "vitest"
import { foldedList } from "../../../../cli/stack/plan/fold.ts"
import { foldRows, rowFor } from "../../../../cli/stack/plan/rows.ts"
import { Checkout, sleeper } from "../../../client/deploy/project.ts"

const numbered = <A>(prefix: string, count: number, value: (name: string) => A): Record<string, A> =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [prefix + index, value(prefix + index)]))

it("a folded list is short, and names or counts every item", () => {
  fc.assert(
    fc.property(fc.array(fc.stringMatching(/^[a-z]{1,30}$/), { minLength: 1, maxLength: 40, size: "max" }), (names) => {
      const text = foldedList(names)
      const [, shown = "", more = "0"] = /^(.*?)(?: and (\d+) more)?$/.exec(text) ?? []
      expect(shown.split(", ")).toEqual(names.slice(0, names.length - Number(more)))
      expect(text.length).toBeLessThanOrEqual(70)
    }),
  )
})

it("rows that say the same are joined, unless each is about a group", () => {
  const rows = (isGroup: boolean) => [..."abcd"].flatMap((name) => rowFor("node", [name], "text", { isGroup }))
  expect(foldRows(rows(false))).toEqual([["node", "a, b, c, d: text"]])
  expect(foldRows(rows(true))).toHaveLength(4)
})

it("the plan of a large project is short, and --no-trunc names everything", async () => {
  const shop = new Checkout()
  shop.save({ app: sleeper })
  await shop.deploys()
  const app = { ...sleeper, environment: numbered("UNSET_", 135, (name) => `$${name}`) }
  const stores = numbered("database", 12, (name) => {
    shop.write(`${name}.conf`, name)
    return { ...sleeper, volumes: [`${name}:/data`, `./${name}.conf:/conf:ro`, `./${name}-logs:/logs`] }
  })
  shop.save({ app, ...stores }, { volumes: numbered("database", 12, () => ({})) })

  const folded = await shop.deploys(0, "--dry-run")
  const lines = folded.slice(0, folded.indexOf("\nservice shop_")).split("\n")
  expect(lines.length, folded).toBeLessThan(30)
  expect(lines.filter((line) => line.length > 180)).toEqual([])
  expect(folded).toContain("135 variables are not set")
  expect(folded).toMatch(/Back up data .*\n +Only for a cache.*per-node/)

  const whole = await shop.deploys(0, "--dry-run", "--no-trunc")
  for (const [pattern, count] of [
    [/variable is not set/g, 135],
    [/variable \w+ added/g, 135],
    [/a read-only copy/g, 12],
    [/^ {2}database\d+ with shop_/gm, 12],
  ] as const)
    expect(whole.match(pattern)).toHaveLength(count)
})

it("ports that the cluster chooses are named once for each service", async () => {
  const shop = new Checkout({ workers: 0 })
  shop.save(numbered("etcd", 2, () => ({ ...sleeper, ports: [2379, 2380] })))
  expect(await shop.deploys(0, "--dry-run")).toContain(
    " a free one for etcd0, a free one for etcd1: open on every node",
  )
})
