import { describe, expect, it } from "vitest"
import { problemsOf } from "../../../../sim/cluster/problems.ts"
import { database, file, hostPort, script, server, Troubled, unwrapped, where } from "./troubled.ts"

describe("the first frame has the cause and what to change, and no command, for a new service with", () => {
  it.each([
    ["a crash", script("echo DB_URL is missing; exit 3"), /exited with code 3.*in its log: DB_URL is missing/],
    ["a wrong program", "image: alpine, command: [nosuch]", /"nosuch": executable file not found.*correct command/],
    ["a wrong tag", "image: nginx:nosuch", /could not pull the image nginx:nosuch.*name and tag/],
    [
      "a failing check",
      server("", 'healthcheck: { test: "echo no db; false", interval: 1s }'),
      /health check on \w+: no db.*start_period/,
    ],
    ["an unknown label", server(where("node.labels.disk==ssd")), /constraint node.labels.disk==ssd.*label a node/],
  ])("%s", async (_, keys, expected) => {
    const world = new Troubled()
    await world.release(file(keys))
    const frame = await world.screen()
    expect(frame.split("\n")[3]).toMatch(/^▸✗ shop_app /)
    expect(unwrapped(frame)).toMatch(expected)
    expect(world.problems).toHaveLength(1)
    expect(world.commands).toEqual([])
  })
})

it("a start, a rollout, a drain with a move and a removal are no problem at any moment", async () => {
  const world = new Troubled(3)
  const release = (n: number): string =>
    file(
      `${database("follow")}, environment: [N=${n}]`,
      `edge: { ${server("mode: global", hostPort)}, environment: [N=${n}], depends_on: [app] },
       web: { ${server("replicas: 3, placement: { max_replicas_per_node: 1 }, restart_policy: { condition: on-failure }")} environment: [N=${n}] },
       job: { ${script(`echo ${n}`, "mode: replicated-job")} }`,
    )
  for (const step of [
    () => world.deploy(release(1), "--detach"),
    () => world.deploy(release(2), "--detach"),
    () => world.cluster.act({ do: "drain", host: world.home }),
    () => world.run("stack", "rm", "shop"),
  ]) {
    expect((await step()) ?? { code: 0 }).toMatchObject({ code: 0 })
    for (let i = 0; i < 600; i++) {
      world.cluster.run(100)
      const store = world.cluster.world.mostUpToDateManager()?.manager?.store ?? expect.unreachable()
      expect(problemsOf(world.cluster.world, store)).toEqual([])
    }
  }
  expect(await world.screen()).not.toContain("PROBLEMS")
})

it("a lost node is one problem with all that waits for it, and comes before a crash", async () => {
  const world = new Troubled()
  const pinned = server(`replicas: 3, ${where("node.hostname==worker1")}`)
  await world.release(file(pinned, `b: { ${pinned} }, c: { ${script("echo oops; exit 1")} }`))
  world.cluster.act({ do: "crash", host: "worker1" })
  world.cluster.run("60s")
  expect(world.problems.map(({ Subject, Services }) => [Subject.Name, Services])).toEqual([
    ["worker1", ["shop_app", "shop_b"]],
    ["shop_c", ["shop_c"]],
  ])
  expect(await world.screen()).toMatch(/worker1 is down.*run: drydock machine start worker1\n.*oops/s)
})

it.each([1, 3])("a full disk on one of %i managers is named", async (managers) => {
  const world = new Troubled(managers)
  world.cluster.act({ do: "disk", host: "manager1", fault: "full" })
  world.cluster.run("5s")
  const frame = await world.screen()
  expect(frame.split("\n")[0]).toMatch(/disk.*full/)
  expect(frame).toContain("fix: free space on manager1")
})

it("without a quorum, only the command that restores it is offered, and a new cluster is the last resort", async () => {
  const world = new Troubled(3)
  await world.release(file(server(where("node.hostname==worker1"))))
  await world.type("node update --availability drain worker1")
  for (const host of ["manager2", "manager3"]) world.cluster.act({ do: "crash", host })
  world.cluster.run("10s")

  expect(world.commands).toEqual(["drydock machine start manager2 manager3"])
  expect(await world.screen()).not.toContain("force-new-cluster")
  expect(unwrapped(await world.screen("enter"))).toMatch(
    /machine start.*last resort, which loses .*--force-new-cluster/,
  )
})

it("the selected one of many problems is shown with its advice", async () => {
  const world = new Troubled()
  const others = Array.from({ length: 20 }, (_, i) => `s${i}: { ${server(where(`node.labels.n==${i}`))} }`)
  await world.release(file(server(), others.join()))
  expect(await world.screen("G")).toMatch(/▸✗ shop_s19 .*\n.*\n +fix: label a node.*\n NODES/)
})
