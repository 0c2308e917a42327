import { describe, expect, it } from "vitest"
import { matching } from "../../../../cli/watch/app/filter.ts"
import { itemsOf } from "../../../../cli/watch/app/items.ts"
import { prepareChange } from "../../../../cli/watch/app/prepare-change.ts"
import { reduce } from "../../../../cli/watch/app/reduce.ts"
import { render } from "../../../../cli/watch/app/render.ts"
import { opening, type State } from "../../../../cli/watch/app/state.ts"
import { plainText } from "../../../../cli/watch/text.ts"
import { naturalCompare } from "../../../../core/go/natural-order.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"
import { largeCluster, votingApp } from "../fixture.ts"
import { press } from "./screen.ts"

const size = { columns: 80, rows: 24 }
const large = opening({ size, unicode: true, status: largeCluster(30, 600) })
const small = opening({ size, unicode: true, status: votingApp() })

const type = (state: State, text: string) =>
  press(
    state,
    Array.from(text, (key) => (key === "\n" ? "enter" : key)),
  )
const tasksOf = (state: State) => itemsOf(state).filter((item) => item.type === "task")
const linesOf = (state: State) => render(state).map(plainText)

it.for([
  ["a", "task"],
  [":tasks\n", "task"],
  [":nodes\n", "node"],
  [":svc\n", "service"],
] as const)("%j lists every %s, also on a read-only screen", ([keys, kind]) => {
  const items = itemsOf(type({ ...large, isReadOnly: true }, keys))
  expect(items.map(({ id }) => id).sort()).toEqual(large.status[`${kind}s`].map(({ ID }) => ID).sort())
})

it("the age of an old picture takes the place of the clock, and moves nothing else", () => {
  const [fresh = ""] = linesOf(large)
  const [old = ""] = linesOf({ ...large, age_ms: 5_000 })
  expect(old).toBe(fresh.replace(/\d\d:\d\d:\d\d \S+/, (clock) => "5s old".padStart(clock.length)))
})

it("abbreviations keep their meaning", () => {
  expect(type(small, ":t\n").view).toBe("time")
  expect(type(small, ":nod manager1\n").pages).toMatchObject([{ type: "node" }])
})

it.for(["a", ":nodes\nG\n"])("the tasks behind %j are in the order of their names", (keys) => {
  const names = tasksOf(type(large, keys)).map(({ name }) => name)
  expect(names.length).toBeGreaterThan(1)
  expect(names).toEqual(names.toSorted(naturalCompare))
})

it("o sorts by each column in turn, and O reverses that", () => {
  const hosts = (keys: string) => tasksOf(type(large, keys)).map(({ host }) => host)
  expect(hosts("aoo")).toEqual(hosts("a").toSorted(naturalCompare))
  expect(hosts("aooO")).toEqual(hosts("aoo").toReversed())
  expect(linesOf(type(large, "aooO"))[1]).toContain("↓node")
  expect(hosts("aoooooo")).toEqual(hosts("a"))
})

it("the first view sorts only the selected list, the largest amounts first", () => {
  const items = itemsOf(type(press(small, ["left"]), "oooooo"))
  const counts = items.flatMap((item) => (item.type === "node" ? item.node.tasks.count : []))
  expect(counts).toEqual(counts.toSorted((a, b) => b - a))
  expect(items.map(({ type }) => type)).toEqual(itemsOf(small).map(({ type }) => type))
})

it.for([
  ["web|DB", ["web", "db"]],
  ["web | db", ["web", "db"]],
  ["web|", ["web"]],
  ["!web|db", ["a|b"]],
  ["a\\|b", ["a|b"]],
  ["k3x9q2", ["db"]],
  ["k3", []],
] as const)("the filter %s keeps %j", ([filter, expected]) => {
  const rows = [{ words: "web" }, { words: "db", searchedId: "k3x9q2m" }, { words: "a|b" }]
  expect(matching(rows, filter).map(({ words }) => words)).toEqual(expected)
})

it("a task is found from the first view, which has no filter afterwards", () => {
  const found = type(small, "/vote.1\n")
  expect(new Set(tasksOf(found).map(({ name }) => name))).toEqual(new Set(["voting_vote.1"]))
  expect(itemsOf(press(found, ["esc", "esc"]))).toHaveLength(itemsOf(small).length)
})

it("d shows short values beside their names at 80 columns", () => {
  const shop = new Shop()
  shop.cluster.createService({
    Name: "web",
    Labels: { ["long.".repeat(15)]: "1" },
    TaskTemplate: { ContainerSpec: { Image: "nginx" } },
  })
  const lines = linesOf(type({ ...small, status: shop.status() }, "3d"))
  expect(lines).toContainEqual(expect.stringMatching(/Spec\.Name +web$/))
})

describe("killing a task", () => {
  it("needs a y after its dry run, and a screen that is not read-only", () => {
    const asked = press(small, ["a", "ctrl-k"])
    const shown = reduce(asked, {
      type: "dry run",
      request: asked.requests,
      dryRun: { lines: [], isRefused: false },
    }).state
    expect(reduce(shown, { type: "key", key: "enter" }).effects).toEqual([])
    expect(reduce(shown, { type: "key", key: "y" }).effects).toMatchObject([
      { change: { type: "kill", id: tasksOf(asked)[0]?.id } },
    ])
    for (const key of ["K", "ctrl-k"]) expect(press({ ...small, isReadOnly: true }, ["a", key]).prompt).toBeUndefined()
  })

  it("ends that container on another node, and no other", async () => {
    const shop = new Shop()
    shop.save({ web: { ...server, deploy: { ...onWorker, replicas: 2, restart_policy: { condition: "none" } } } })
    await shop.deploys()
    const kill = { type: "kill", id: shop.tasks("web")[0]?.ID ?? "", name: "web.1" } as const
    const { lines, apply } = await prepareChange(shop.engine(), kill)
    expect(lines).toContainEqual({ warning: "its restart policy allows no replacement." })

    await apply(shop.engine())
    shop.cluster.run("10s")
    expect(shop.each("web", "echo $SLOT")).toEqual(["2"])
    await expect(prepareChange(shop.engine(), kill)).rejects.toThrow("web.1 is not running: it is failed.")
  })
})
