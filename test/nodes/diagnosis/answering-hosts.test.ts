import { expect, it } from "vitest"
import { type NodeStatus, staleRulesLabel } from "../../../core/model/node.ts"
import { messageOf } from "../../../nodes/diagnosis/alerts.ts"
import { remediesOf } from "../../../nodes/protocol/problem.ts"
import { StackWorld } from "../manager/stacks/stack-world.ts"
import { problemsOf } from "./diagnosed.ts"

const db = { image: "db:1", volumes: ["data:/data"], deploy: { labels: { "drydock.volume": "follow" } } }

/** The problem of node1, which is down with the only copy of a database. */
function problemWith(statuses: Readonly<Record<string, Partial<NodeStatus>>>) {
  const world = new StackWorld(["node1"]).deployStack({ db }).after(10).join("node2").down("node1").after(10)
  for (const [id, fields] of Object.entries(statuses))
    world.changeNode(id, (node) => ({ ...node, Status: { ...node.Status, ...fields } }))
  const [problem, ...others] = problemsOf(world)
  if (problem === undefined || others.length > 0) throw new Error("there is not exactly one problem")
  return problem
}

it("a node that is down, and whose host answers another node, has tasks that still get traffic", () => {
  const problem = problemWith({ node2: { Answering: ["node1"] } })
  expect(problem.Cause).toContain("node1 is down, but its host still answers")
  expect(problem.Evidence).toEqual([
    "shop_db.1 still gets traffic there, but nothing restarts it if it fails",
    "shop_db cannot move without its volume shop_data, which is on node1",
  ])
  expect(remediesOf(problem)).toEqual([
    expect.stringMatching(/daemon and Docker .* 2377/),
    expect.stringContaining("drydock restore"),
    expect.stringContaining("volume use --empty"),
  ])
  expect(messageOf({ state: "firing", problem }, "node2")).toContain("shop_db")
})

it("a node that reports only its engine as down has tasks that still get traffic", () => {
  const { Cause, Evidence } = problemWith({ node1: { Message: "the engine does not answer: refused" } })
  expect(Cause).toContain("its host still answers")
  expect(Evidence[0]).toContain("shop_db.1 still gets traffic")
})

it("tasks are not said to still get traffic unless a node reports that their host answers", () => {
  const { Cause, Evidence, MayStillServe } = problemWith({})
  expect([Cause, ...Evidence].join()).not.toContain("still")
  expect(MayStillServe).toBeUndefined()
})

it("a node that cannot update its rules is a failure of its services", () => {
  const world = new StackWorld(["node1"]).deployStack({ db }).after(10)
  world.changeNode("node1", ({ Description, ...node }) => ({
    ...node,
    Description: {
      ...Description,
      Engine: { ...Description.Engine, Labels: { [staleRulesLabel]: "spawn sh EAGAIN" } },
    },
  }))
  expect(problemsOf(world)).toMatchObject([{ Level: "failure", Services: ["shop_db"], Evidence: ["spawn sh EAGAIN"] }])
})
