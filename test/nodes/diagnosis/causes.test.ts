// What docs/getting-started/terminal.md, "Problems", and docs/guides/troubleshooting.md, "What is wrong?", promise: a cause, and what to change.

import { describe, expect, it } from "vitest"
import { minutes } from "../../../core/instant.ts"
import type { NodeStatus } from "../../../core/model/node.ts"
import type { ClusterFacts, HostFault } from "../../../nodes/diagnosis/facts.ts"
import { type Problem, problemLines } from "../../../nodes/protocol/problem.ts"
import type { Member } from "../../../nodes/protocol/quorum.ts"
import type { Behaviour } from "../../scheduler/scripted-agents.ts"
import { on, placed, StackWorld } from "../manager/stacks/stack-world.ts"
import { app, commandsOf, database, problemsOf, type Story } from "./diagnosed.ts"

const textOf = (problems: ReadonlyArray<Problem>): string => problems.flatMap(problemLines).join(" ")

/** Its kind and subject, and the keys of the services that suffer from it. */
function summaryOf({ Level, Kind, Subject, Services }: Problem): string {
  const keys = Services.map((name) => name.replace("shop_", ""))
  return [...(Level === "warning" ? ["warning:"] : []), Kind, `${Subject.Name}:`, ...keys].join(" ")
}

const reserving = (reservations: object) => app({ resources: { reservations } })
const hostPort = { ports: [{ target: 80, published: 8080, mode: "host" }] }

function expectOnly(world: StackWorld, Kind: Problem["Kind"], text: RegExp): void {
  const problems = problemsOf(world)
  expect(problems).toMatchObject([{ Kind, Level: "failure", Services: ["shop_app"] }])
  expect(textOf(problems)).toMatch(text)
  expect(commandsOf(problems)).toEqual([])
}

describe("a new service has one problem, and no command, if its container", () => {
  const exits = (code: number): Behaviour => ({ exit: { after: 1_000, code } })
  const outOfMemory: Behaviour = { ...exits(137), failure: { Type: "out-of-memory" } }
  const unpulled = (Detail: string): Behaviour => ({
    reject: "No such image",
    failure: { Type: "pull-failed", Detail },
  })

  it.for<readonly [string, Behaviour, RegExp, object?]>([
    ["crashes", exits(3), /keeps failing: it exited with code 3 on node1.*as its log suggests/],
    ["is killed", exits(143), /code 143.*find what has killed it on node1/],
    ["finishes", exits(0), /exited with code 0.*foreground/],
    ["calls a program that does not exist", exits(127), /code 127.*correct command or entrypoint/],
    ["is not restarted", exits(1), /is not restarted.*no further attempt/, { restart_policy: { condition: "none" } }],
    [
      "is unhealthy",
      { ...exits(137), failure: { Type: "unhealthy", Detail: "no db" } },
      /health check on \w+: no db.*no longer passed.*healthcheck.timeout/,
    ],
    [
      "exceeds its limit",
      outOfMemory,
      /at its limit of 64 MiB.*limits.memory/,
      { resources: { limits: { memory: "64M" } } },
    ],
    ["exceeds its node's memory", outOfMemory, /free memory on node1/],
    ["has a wrong tag", unpulled("manifest unknown"), /could not pull the image app:x.*name and tag/],
    ["has a private image", unpulled("pull access denied"), /pull access denied.*log in/],
    ["meets a registry's rate limit", unpulled("toomanyrequests"), /rate limit/],
    ["has a wrong program", { reject: 'exec: "nosuch": executable file not found' }, /"nosuch".*correct command/],
    ["mounts a missing path", { reject: "bind source path does not exist: /srv" }, /\/srv.*create that path on node1/],
    ["finds its port taken", { reject: "port is already allocated" }, /stop what holds that port on node1/],
    [
      "meets an unknown error",
      { reject: "odd" },
      /setting that the engine's error names +or: if it names none, restart/,
    ],
  ])("%s", ([, behaviour, text, deploy = {}]) => {
    const world = new StackWorld(["node1"])
    world.behaviours.set("app:x", behaviour)
    expectOnly(world.deployStack({ app: app(deploy, "app:x") }).after(15), "task", text)
  })
})

describe("a new service has one problem, and no command, if no node suits", () => {
  const ssd = placed("node.labels.disk==ssd")

  it.each<readonly [string, object, RegExp]>([
    ["its label", app(ssd), /none meets the constraint node.labels.disk==ssd.*label a node/],
    ["the label of a global one", app({ ...ssd, mode: "global" }), /none meets the constraint node.labels.disk==ssd/],
    ["both its constraints", app(placed("node.id==node1", "node.id==node2")), /none meets all of the constraints/],
    ["its memory", reserving({ memory: "900G" }), /900 GiB of memory, and \w+ is [\d.]+ GiB short.*reservations/],
    ["its CPUs", reserving({ cpus: "90" }), /90 CPU, and \w+ is 82 CPU short/],
    ["a third host port", app({ replicas: 3 }, "app:1", hostPort), /port 8080\/tcp is in use by shop_app/],
    [
      "two more replicas",
      app({ replicas: 4, placement: { max_replicas_per_node: 1 } }),
      /for 2 tasks: max_replicas_per_node/,
    ],
  ])("%s", (_, service, text) => {
    expectOnly(new StackWorld().deployStack({ app: service }).after(5), "placement", text)
  })
})

it("a start-first update that waits for its own port is told to stop first", () => {
  const deploy = { replicas: 2, update_config: { order: "start-first" } }
  const world = new StackWorld().deployStack({ app: app(deploy, "app:1", hostPort) }).after(10)
  expect(textOf(problemsOf(world.setImage("app", "app:2").after(5)))).toMatch(
    /8080\/tcp is in use by shop_app.*stop-first/,
  )
})

it("a network without a free address is a problem, although no task has failed", () => {
  const world = new StackWorld()
  world.network("tiny", "10.9.0.0/28")
  const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Networks: [{ Target: "tiny" }] }
  world.create("shop_app", { TaskTemplate, Mode: { Replicated: { Replicas: 2 } } })
  expectOnly(world.after(5).setReplicas("app", 20).after(5), "network", /network tiny has no free address/)
})

it("tied services that run on two nodes are named in the warning", () => {
  const world = new StackWorld().deployStack({ a: app(on("node1")), b: app(on("node2")) }).after(10)
  for (const key of ["a", "b"])
    world.edit(key, (spec) => ({ ...spec, Labels: { ...spec.Labels, "drydock.together.x": "1" } }))
  expect(problemsOf(world.after(1))).toMatchObject([{ Cause: "shop_a, shop_b do not run together" }])
})

describe("the list of problems, root causes first, after", () => {
  const needsDb = { depends_on: ["db"] }
  const report = (world: StackWorld, status: Partial<NodeStatus>) =>
    world.changeNode("node2", (node) => ({ ...node, Status: { ...node.Status, ...status } }))
  const working = (world: StackWorld) => world.deploy({ app: app(on("node1")) }).after(10)

  it.each<readonly [string, ReadonlyArray<string>, Story]>([
    ["a start", [], (world) => world.deploy({ app: app() })],
    ["half of an update", [], (world) => working(world).setImage("app", "app:2").after(0.15)],
    [
      "a finished job",
      [],
      (world) => world.deployStack({ job: app({ mode: "replicated-job" }, "app:finishes") }).after(5),
    ],
    ["a crash whose replacement runs", [], (world) => working(world).after(600).exit("app").after(10)],
    [
      "the loss of a node with two services, beside a crash",
      ["node node2: a b", "task shop_c: c"],
      (world) => {
        world.deployStack({ a: app(on("node2")), b: app(on("node2")), c: app(on("node1"), "app:crashes") }).after(10)
        world.down("node2")
      },
    ],
    [
      "the loss of an idle node, beside a crash",
      ["task shop_c: c", "node node2:"],
      (world) =>
        world
          .deployStack({ c: app(on("node1"), "app:crashes") })
          .after(10)
          .down("node2"),
    ],
    [
      "the loss of a node with an unprotected volume",
      ["node node1: db", "volume shop_data: db"],
      (world) => {
        world.withoutProtection().deployStack({ db: database() }).after(10).down("node1")
        world.after(30)
      },
    ],
    [
      "a broken service, and one that waits for it",
      ["task shop_db: db app"],
      (world) => world.deployStack({ db: app({}, "app:is-missing"), app: app({}, "app:1", needsDb) }).after(10),
    ],
    [
      "a crash of a service whose database has no node",
      ["placement shop_db: db app"],
      (world) => {
        world.deployStack({ db: app(on("node2")), app: app(on("node1"), "app:1", needsDb) }).after(600)
        world.availability("node2", "drain")
        world.after(1).exit("app").after(1)
      },
    ],
    [
      "a crash of a service whose database is scaled to 0, and of one that needs the first",
      ["task shop_db: db mid app"],
      (world) => {
        const chain = { db: app(), mid: app({}, "app:1", needsDb), app: app({}, "app:1", { depends_on: ["mid"] }) }
        world.deployStack(chain).after(600).setReplicas("db", 0).after(1).exit("mid").exit("app").after(1)
      },
    ],
    ...[needsDb, {}].map((more): readonly [string, ReadonlyArray<string>, Story] => [
      `a crash of a service with ${JSON.stringify(more)} while a database is rolled back`,
      [
        ...(more === needsDb ? ["task shop_db: db app"] : ["task shop_db: db", "task shop_app: app"]),
        "warning: release shop_db: db",
      ],
      (world) => {
        const db = app({ update_config: { failure_action: "rollback" } }, "db:1")
        world.deployStack({ db, app: app({}, "app:1", more) }).after(600)
        world.behaviours.set("db:1", { start: 60_000 })
        world.setImage("db", "app:crashes").after(10).exit("app").after(1)
      },
    ]),
    [
      "a lack of CPU, beside a crash",
      ["task shop_app: app", "warning: node node2:"],
      (world) => report(working(world).exit("app"), { Problems: [{ Type: "lacks-cpu", Subject: "cpu" }] }),
    ],
    [
      "a slow disk, beside a crash",
      ["task shop_app: app", "warning: disk node2:"],
      (world) => report(working(world).exit("app"), { Disk: { State: "slow" } }),
    ],
    [
      "a full disk, beside a crash",
      ["disk node2:", "task shop_app: app"],
      (world) => report(working(world).exit("app"), { Disk: { State: "full" } }),
    ],
    [
      "a published port that another program holds",
      ["network node2: app"],
      (world) => {
        world.deployStack({ app: app({}, "app:1", { ports: ["80:80"] }) }).after(10)
        report(world, { Problems: [{ Type: "port-taken", Subject: "80/tcp" }] })
      },
    ],
    [
      "a pull of over ten minutes",
      ["warning: task shop_app: app"],
      (world) => {
        world.behaviours.set("app:1", { prepare: minutes(60) })
        world.deployStack({ app: app() }).after(610)
      },
    ],
    [
      "a tie between services on two nodes",
      ["warning: placement shop_a: a b"],
      (world) => {
        world.deployStack({ a: app(on("node1")), b: app(on("node2")) }).after(10)
        for (const key of ["a", "b"])
          world.edit(key, (spec) => ({ ...spec, Labels: { ...spec.Labels, "drydock.together.x": "1" } }))
      },
    ],
    [
      "an undone release",
      ["warning: release shop: api"],
      (world) =>
        working(world)
          .deploy({ api: app({}, "app:lacks-its-path") })
          .after(30),
    ],
    [
      "a release that was undone long ago",
      [],
      (world) =>
        working(world)
          .deploy({ api: app({}, "app:lacks-its-path") })
          .after(3_700),
    ],
  ])("%s is %j", (_, expected, story) => {
    const world = new StackWorld()
    story(world)
    expect(problemsOf(world).map(summaryOf)).toEqual(expected)
  })
})

describe("a node whose host", () => {
  it.each<readonly [HostFault, RegExp, ReadonlyArray<string>]>([
    ["crashed", /node2 is down/, ["drydock machine start node2"]],
    ["cut off", /node2 is cut off/, ["drydock machine heal"]],
    ["no engine", /engine of node2 does not answer/, ["drydock machine fail node2 engine-up"]],
    ["frozen", /node2 is frozen/, []],
    ["locked", /node2 is locked.*unlock key/, []],
    ["disk full", /disk of node2 is full.*free space on node2/, []],
  ])("has the fault %j is named before the managers notice", (fault, text, commands) => {
    const problems = problemsOf(new StackWorld(), { hosts: new Map([["node2", fault]]) })
    expect(textOf(problems)).toMatch(text)
    expect(commandsOf(problems)).toEqual(commands)
  })
})

describe("three managers", () => {
  const names = ["node1", "node2", "node3"]
  const managers = (...states: ReadonlyArray<Partial<Member>>): ReadonlyArray<Member> =>
    names.map((name, index) => ({ name, nodeId: name, running: true, role: "follower", term: 1, ...states[index] }))
  const leads = { role: "leader" } as const
  const down = { running: false, role: "stopped" } as const
  const full = { fault: "disk full" } as const
  const activate = "drydock node update --availability active node1"

  it.each<readonly [string, Partial<ClusterFacts>, RegExp, ReadonlyArray<string>]>([
    ["with a leader", { managers: managers(leads) }, /^shop_app has no node/, [activate]],
    ["in an election", { managers: managers() }, /no leader.*wait a few seconds/, [activate]],
    ["of which one is down", { managers: managers(leads, down) }, /one more failure loses the quorum/, [activate]],
    [
      "of which two are down",
      { managers: managers({}, down, down) },
      /^quorum lost.*last resort, which loses .*--force-new-cluster/,
      [],
    ],
    [
      "of which two simulated ones are down",
      { managers: managers({}, down, down), hosts: new Map() },
      /^quorum lost/,
      ["drydock machine start node2 node3"],
    ],
    [
      "of which two have full disks",
      { managers: managers(leads, full, full) },
      /^no write can commit.*free space on node2/,
      [],
    ],
  ])("%s offer only the commands that can run", (_, facts, text, commands) => {
    const world = new StackWorld(names).deployStack({ app: app(on("node1")) }).after(10)
    const ManagerStatus = { Reachability: "reachable", Addr: "" } as const
    for (const name of names) world.changeNode(name, (node) => ({ ...node, ManagerStatus }))
    world.availability("node1", "drain")
    const problems = problemsOf(world.after(5), facts)
    expect(textOf(problems)).toMatch(text)
    expect(commandsOf(problems)).toEqual(commands)
  })
})
