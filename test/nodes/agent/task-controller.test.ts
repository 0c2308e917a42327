// The commands that a task's controller gives its engine.

import { describe, expect, it } from "vitest"
import { reportStartLabel } from "../../../core/model/labels/values/dependencies.ts"
import {
  containerOf,
  DrivenNode,
  type DrivenTask,
  folder,
  guard,
  hook,
  hooked,
  project,
  taskWith,
  volume,
} from "./driven-task.ts"

const assigned = (container: object = {}, serviceLabels = {}) => taskWith({ container, serviceLabels })
const withHooks = (hooks: object, more: object = {}) => assigned({ ...hooked(hooks), ...more })
const withData = () => assigned({ Mounts: [volume()] }, project)
const unchecked = { pid: 7, health: "starting" }
const conflict = 'Conflict. The container name "/web.1.t1" is already in use'
const overlap = "Pool overlaps with other one on this address space"

describe("a start", () => {
  const Mounts = [volume()]

  it.each([
    ["a project's replica with data", true, { Mounts }, project],
    ["a project's replica without data", undefined, {}, project],
    ["a stack's replica with data", undefined, { Mounts }, {}],
  ])("of %s asks whether a first import follows: %s", (_, mayImport, container, labels) => {
    expect(assigned(container, labels).drive(0).at(-1)).toEqual({ op: "start", containerId: "c1", mayImport })
  })
})

describe("hooks", () => {
  it("run after the start and before the stop, one after the other", () => {
    const { controller, ops, shutDown } = withHooks({ PostStart: [hook, hook], PreStop: [hook] })
    expect([ops(0), controller.status.State]).toEqual([["pull", "create", "start", "hook", "hook"], "running"])
    shutDown()
    expect([ops(1), controller.status.State, controller.status.Err]).toEqual([["hook", "stop"], "shutdown", undefined])
  })

  it("fail the task if post_start fails, and pre_stop is then skipped", () => {
    const { controller, ops } = withHooks({ PostStart: [hook, hook], PreStop: [hook] })
    ops(0, "hook")
    controller.done(1, { op: "hook", exitCode: 3, output: "no table" })
    expect(ops(1)).toEqual(["stop"])
    expect(controller.status).toMatchObject({ State: "failed", Err: "post_start hook exited with code 3: no table" })
  })

  it("do not keep a task from stopping while post_start hangs", () => {
    const { ops, shutDown } = withHooks({ PostStart: [hook], PreStop: [hook] })
    ops(0, "hook")
    shutDown()
    expect(ops(1)).toEqual(["stop"])
  })

  it.each([
    [10e9, 10_000],
    [0, 1_000],
  ])(
    "give up a pre_stop that hangs at the end of a grace period of %i ns, after %i ms",
    (StopGracePeriod, after_ms) => {
      const { controller, ops, shutDown } = withHooks({ PreStop: [hook] }, { StopGracePeriod })
      ops(0)
      shutDown()
      expect([ops(0, "hook"), controller.nextWake(), ops(after_ms - 1)]).toEqual([["hook"], after_ms, []])
      expect(ops(after_ms)).toEqual(["stop"])
      expect(controller.status.Err).toBe("pre_stop hook did not end within the stop grace period")
    },
  )

  it("report a pre_stop that the engine refuses, and stop the container", () => {
    const { controller, ops, shutDown } = withHooks({ PreStop: [hook] })
    ops(0)
    shutDown()
    ops(1, "hook")
    controller.failed(2, "hook", "no such user")
    expect([ops(2), controller.status.Err]).toEqual([["stop"], "pre_stop hook failed: no such user"])
  })
})

describe("a task that is removed", () => {
  it.each([
    [[false], undefined],
    [[true], true],
    [[true, false], true],
  ])("with the requests to keep volumes %j keeps them: %s", (requests, keepsVolumes) => {
    const { controller, drive } = assigned()
    drive(0)
    for (const keeps of requests) controller.remove(keeps)
    expect([drive(1).at(-1), controller.isGone]).toEqual([{ op: "remove", containerId: "c1", keepsVolumes }, true])
  })
})

describe("the next commands, and the state after them", () => {
  const listing = (...containers: Array<object>) =>
    taskWith().refused("create", conflict).answers("list", { containers })
  const step = () => withHooks({ PreStart: [hook] })

  it.each<[string, () => DrivenTask, string, string]>([
    [
      "a task that is to be ready is not started",
      () => taskWith({ task: { DesiredState: "ready" } }),
      "pull create",
      "ready",
    ],
    ["a task that is to stop at once gets no container", () => taskWith().shutDown(), "", "shutdown"],
    ["a stop does not wait for a pull", () => taskWith().runs("pull").shutDown(), "", "shutdown"],
    [
      "a stop waits for the container that is being created",
      () => taskWith().runs("create").shutDown(),
      "",
      "preparing",
    ],
    ["other news from the leader does not repeat a pull", () => taskWith().runs("pull").change({}), "", "preparing"],
    [
      "a failed pull leaves the engine's own image to try",
      () => taskWith().refused("pull", "denied"),
      "create start",
      "running",
    ],
    [
      "an image that was pruned after its pull is pulled again",
      () => taskWith().refused("create", "No such image: app:1"),
      "pull create start",
      "running",
    ],
    [
      "a container that was pruned is created again",
      () => taskWith().refused("start", "No such container"),
      "remove create start",
      "running",
    ],
    [
      "a container that cannot be created rejects its task",
      () => taskWith().refused("create", "no space"),
      "",
      "rejected",
    ],
    ["a container that cannot start fails its task", () => taskWith().refused("start", "no such user"), "", "failed"],
    [
      "an error of the creation is no failure once the task is to stop",
      () => taskWith().runs("create").shutDown().refused("create", "no space"),
      "",
      "shutdown",
    ],
    [
      "an error of the start is no failure once the task is to stop",
      () => taskWith().runs("start").shutDown().refused("start", "no such user"),
      "",
      "shutdown",
    ],
    [
      "the error of an abandoned pull does not answer another command",
      () => taskWith().runs("create").refused("pull", "late"),
      "",
      "preparing",
    ],
    ["a bad template rejects its task", () => assigned({ Hostname: "{{.Nothing}}" }), "pull", "rejected"],
    [
      "a missing secret fails the start, as in Swarm",
      () => assigned({ Secrets: [{ SecretID: "x", SecretName: "key", File: { Name: "key" } }] }),
      "pull",
      "failed",
    ],
    [
      "a task takes over its own container with the name",
      () => listing(containerOf(2, {}), containerOf(1, { state: "created" })),
      "list start",
      "running",
    ],
    ["another task's container with the name rejects it", () => listing(containerOf(2, {})), "list", "rejected"],
    ["a taken name is no failure once the task is to stop", () => listing().shutDown(), "list", "shutdown"],
    [
      "a removed task looks for the container that has its name",
      () => listing(containerOf(1, {})).removed(),
      "list stop remove",
      "preparing",
    ],
    [
      "a task waits for its first health check",
      () => taskWith().answers("start", unchecked),
      "pull create start",
      "starting",
    ],
    ["it runs once that passes", () => taskWith().answers("start", unchecked).runs().turns("healthy"), "", "running"],
    [
      "it is complete if it exits with 0 before that",
      () => taskWith().answers("start", unchecked).runs().exits(0),
      "",
      "complete",
    ],
    [
      "it is stopped if that fails",
      () => taskWith().answers("start", unchecked).answers("stop", { exitCode: 137 }).runs().turns("unhealthy"),
      "stop",
      "failed",
    ],
    ["another container's health does not count", () => taskWith().runs().turns("unhealthy", "c9"), "", "running"],
    ["another container's exit does not count", () => taskWith().runs().exits(1, { containerId: "c9" }), "", "running"],
    [
      "a container that is gone need not be stopped",
      () => taskWith().runs().shutDown().refused("stop", "No such container"),
      "",
      "shutdown",
    ],
    [
      "an unhealthy container that is gone fails its task",
      () => taskWith().runs().turns("unhealthy").refused("stop", "No such container"),
      "",
      "failed",
    ],
    [
      "an exit ends the wait for post_start",
      () =>
        withHooks({ PostStart: [hook] })
          .runs("hook")
          .exits(),
      "",
      "failed",
    ],
    [
      "a failed health check ends the wait for post_start",
      () =>
        withHooks({ PostStart: [hook] })
          .answers("stop", { exitCode: 137 })
          .runs("hook")
          .turns("unhealthy"),
      "stop",
      "failed",
    ],
    ["a stop ends a step of pre_start", () => step().runs().shutDown(), "stop", "shutdown"],
    ["a removal removes the step's container too", () => step().runs().removed(), "stop remove remove", "starting"],
    [
      "pre_start runs again for a container that was pruned",
      () => step().runs().exits(0, { containerId: "step" }).refused("start", "No such container"),
      "remove create create start",
      "starting",
    ],
  ])("%s", (_, make, ops, state) => {
    const task = make()
    expect([task.ops().join(" "), task.status.State]).toEqual([ops, state])
  })
})

describe("a command that fails is repeated after a second", () => {
  it.each<[string, () => DrivenTask, string]>([
    ["a stop", () => taskWith().runs().shutDown().refused("stop", "busy"), "stop"],
    ["a removal, after another stop", () => taskWith().ended().removed().refused("remove", "busy"), "stop remove"],
    ["a fence", () => taskWith().ended().retired().refused("fence", "busy"), "fence"],
    [
      "the stop of a step",
      () =>
        withHooks({ PreStart: [hook] })
          .runs()
          .shutDown()
          .refused("stop", "busy"),
      "stop",
    ],
    ["a creation whose subnet is taken", () => taskWith().refused("create", overlap), "create start"],
  ])("%s", (_, make, ops) => {
    const task = make()
    expect([task.ops(999), task.controller.nextWake()]).toEqual([[], 1_000])
    expect([task.ops(1_000).join(" "), task.controller.nextWake()]).toEqual([ops, undefined])
  })

  it.each<[string, string, (other: DrivenTask) => unknown]>([
    ["runs on", "rejected", () => {}],
    ["is stopping", "preparing", (other) => other.shutDown()],
    ["is being removed", "preparing", (other) => other.ended().removed()],
  ])("if a subnet is taken four times while another task %s, the task is %s", (_, state, act) => {
    const other = taskWith().runs()
    act(other)
    const task = other.node.add()
    const states = [0, 1, 2, 3].map((second) => task.refused("create", overlap, second * 1_000).status.State)
    expect(states).toEqual(["preparing", "preparing", "preparing", state])
  })
})

describe("the report of a task that has ended", () => {
  const sick = () =>
    taskWith()
      .answers("stop", { exitCode: 137, failedCheck: { exitCode: 7, output: "refused" }, gap: "no curl" })
      .runs()
  const vanishes = (task: DrivenTask) => {
    task.controller.vanished(0)
    return task
  }

  it.each<[string, () => DrivenTask, object]>([
    ["has only Swarm's error after a plain exit", () => taskWith().ended(3), { Err: "task: non-zero exit (3)" }],
    [
      "names a lack of memory before the engine's restart",
      () => taskWith().runs().exits(137, { outOfMemory: true }, true),
      { Failure: { Type: "out-of-memory" } },
    ],
    ["names the engine's restart", () => taskWith().runs().exits(255, {}, true), { Failure: { Type: "engine-down" } }],
    [
      "says that somebody has stopped it",
      () => taskWith().runs().exits(143, { wasStopped: true }),
      { WasStopped: true },
    ],
    ["says that somebody has killed it", () => taskWith().runs().exits(137, { wasKilled: true }), { WasKilled: true }],
    [
      "says what a simulated engine could not run",
      () => taskWith().runs().exits(127, { gap: "no ruby" }),
      { Gap: "no ruby" },
    ],
    [
      "quotes the health check, even if a later one has passed",
      () => sick().turns("unhealthy").turns("healthy"),
      {
        Err: "task: non-zero exit (137): dockerexec: unhealthy container",
        Failure: { Type: "unhealthy", Detail: "refused (exit code 7)" },
        Gap: "no curl",
      },
    ],
    ["does not quote it if the leader has stopped the task", () => sick().shutDown(), { State: "shutdown" }],
    [
      "quotes the pull if the image is missing",
      () => taskWith().refused("pull", "denied").refused("create", "No such image: app:1"),
      { State: "rejected", Failure: { Type: "pull-failed", Detail: "denied" } },
    ],
    [
      "does not blame the pull for another error",
      () => taskWith().refused("pull", "denied").refused("create", "no space"),
      { State: "rejected", Err: "no space" },
    ],
    [
      "says that a replica with data was never healthy",
      () => withData().answers("start", unchecked).ended(),
      { NeverHealthy: true },
    ],
    [
      "says so also after a failed check",
      () => withData().answers("start", unchecked).runs().turns("unhealthy").exits(),
      { NeverHealthy: true },
    ],
    ["does not say so if it had run", () => withData().runs().turns("unhealthy").exits(), {}],
    [
      "does not say so if its check has just passed",
      () => withData().answers("start", unchecked).runs().turns("healthy").exits(),
      {},
    ],
    ["does not say so without data", () => taskWith().answers("start", unchecked).ended(), {}],
    [
      "says that its first import may be unfinished",
      () => withData().answers("start", { pid: 7, firstStart: "import" }).answers("import", { end: "unknown" }).ended(),
      { ImportingSince: expect.any(String) },
    ],
    [
      "does not wait for an engine that is down, if any exit restarts it",
      () => vanishes(taskWith().runs()),
      { Failure: { Type: "engine-down" } },
    ],
    [
      "waits for that engine if the exit code matters",
      () => vanishes(taskWith({ spec: { RestartPolicy: { Condition: "on-failure" } } }).runs()),
      { State: "running" },
    ],
    [
      "does not blame that engine if the task was to stop",
      () => vanishes(taskWith().runs().shutDown()),
      { State: "shutdown" },
    ],
    ["is not changed by that engine afterwards", () => vanishes(taskWith().ended(0)), { State: "complete" }],
  ])("%s", (_, make, expected) => {
    const { State, Err, Failure, Gap, WasStopped, WasKilled, NeverHealthy, ImportingSince } = make().runs().status
    expect({
      State,
      Failure,
      Gap,
      WasStopped,
      WasKilled,
      NeverHealthy,
      ImportingSince,
      ...("Err" in expected && { Err }),
    }).toEqual({ State: "failed", ...expected })
  })
})

describe("after a restart of the daemon", () => {
  const created = { state: "created" }
  const exited = { state: "exited", exitCode: 1 }
  const steps = hooked({ PreStart: [hook] })

  it.each<[string, string, object | undefined, object, string]>([
    ["a running container is left alone", "running", {}, steps, "running"],
    ["post_start does not run again", "running", {}, hooked({ PostStart: [hook] }), "running"],
    ["a container that has exited fails its task", "running", exited, {}, "failed node-restarted"],
    ["a missing one does too", "running", undefined, {}, "failed node-restarted"],
    ["so does one that exited while it was starting", "starting", exited, {}, "failed node-restarted"],
    ["so does one that was lost while it was starting", "starting", undefined, {}, "failed node-restarted"],
    ["a container that was created is started", "starting", created, {}, "start running"],
    ["it gets its post_start", "starting", created, hooked({ PostStart: [hook] }), "start hook running"],
    ["a pre_start that may have begun is not repeated", "starting", created, steps, "failed node-restarted"],
    ["a pre_start that has ended does not matter", "starting", {}, steps, "running"],
    ["a pre_start that has not begun runs", "ready", created, steps, "create start starting"],
    [
      "a container that has lost its files is created again",
      "ready",
      { ...created, lacksFiles: true },
      {},
      "remove pull create start running",
    ],
    ["an unhealthy container is stopped", "running", { health: "unhealthy" }, {}, "stop complete unhealthy"],
    ["a container with a dead socket is replaced", "running", { hasDeadSocket: true }, {}, "stop failed"],
  ])("%s", (_, State, found, container, expected) => {
    const task = taskWith({ status: { State }, found, container })
    expect([...task.ops(), task.status.State, task.status.Failure?.Type].join(" ").trim()).toBe(expected)
  })

  it("a container is replaced only once the managers keep all its unnamed volumes", () => {
    const found = { hasDeadSocket: true, volumes: [{ Name: "a" }, { Name: "b" }] }
    const { node, ops, controller } = taskWith({ status: { State: "running" }, found })
    node.orders = [guard("a")]
    expect([ops(), controller.nextWake()]).toEqual([[], 1_000])
    node.orders.push(guard("b"))
    expect(ops(1_000)).toEqual(["stop"])
  })

  it("a container without a task is stopped, and counts as a writer of anything until then", () => {
    const left = new DrivenNode().leftover()
    expect([left.task, left.networks, left.folders, left.hasData, left.pullDemand]).toEqual([
      undefined,
      [],
      [],
      false,
      "none",
    ])
    expect([left.ending, left.next(0)]).toEqual([
      { name: "web.1.t0" },
      { op: "stop", containerId: "c0", grace_ms: 10_000 },
    ])
  })
})

describe("a stop on an overlay network", () => {
  function stopping(asksForDrain: boolean, NetworksAttachments = [{}]) {
    const node = Object.assign(new DrivenNode(), { asksForDrain })
    return node.add({ task: { NetworksAttachments } }).runs().shutDown().runs()
  }

  it.each([
    ["Swarm's two seconds", false, 2_000],
    ["twenty more for a leader that does not confirm the drain", true, 22_000],
  ])("waits %s", (_, asksForDrain, at) => {
    const { controller, ops } = stopping(asksForDrain)
    expect([controller.isDraining, controller.nextWake(), ops(at - 1)]).toEqual([asksForDrain, at, []])
    expect([ops(at, "stop"), controller.nextWake()]).toEqual([["stop"], undefined])
  })

  it("waits only two seconds once the leader confirms", () => {
    const { controller } = stopping(true)
    controller.drained()
    expect([controller.isDraining, controller.nextWake()]).toEqual([false, 2_000])
  })

  it("waits for nothing once the container has exited", () => {
    const { controller } = stopping(true).exits()
    expect([controller.isDraining, controller.nextWake()]).toEqual([false, undefined])
  })

  it("is the only stop that waits", () => {
    expect(stopping(true, []).status.State).toBe("shutdown")
  })
})

describe("what the agent learns of a task", () => {
  const networks = [{ Id: "n1", Spec: { Name: "net" } }]
  const step = () => withHooks({ PreStart: [hook] }).runs()
  const ending = { name: "web.1.t1", mounts: [] }

  it.each<[string, () => DrivenTask, object]>([
    [
      "a new one has nothing yet",
      () => taskWith({ networks }),
      {
        networks,
        containerIds: [],
        containerId: undefined,
        containerForLogs: undefined,
        hasRun: false,
        mayWrite: false,
        isGone: false,
        isDraining: false,
        pullDemand: "wanted",
        awaited: [],
      },
    ],
    [
      "one that is being started may write, but has no log",
      () => taskWith().runs("start"),
      { containerIds: ["c1"], containerForLogs: undefined, hasRun: false, mayWrite: true },
    ],
    [
      "one that runs has a log",
      () => taskWith().runs(),
      { task: { ID: "t1" }, containerForLogs: "c1", hasRun: true, ending: undefined },
    ],
    [
      "one that is to stop is ending, and its pull may serve its replacement",
      () => taskWith().runs().shutDown(),
      { ending, pullDemand: "replaced" },
    ],
    [
      "one that has stopped is no longer ending",
      () => taskWith().runs().shutDown().runs(),
      { ending: undefined, mayWrite: false },
    ],
    [
      "one that has failed needs no network",
      () => taskWith({ networks }).refused("create", "no space"),
      { networks: [], containerForLogs: "none", pullDemand: "replaced" },
    ],
    [
      "one that the leader will remove needs no pull",
      () => taskWith().change({ DesiredState: "remove" }),
      { pullDemand: "none" },
    ],
    [
      "a removal does not wait for a pull",
      () => taskWith().runs("pull").removed(),
      { task: undefined, isGone: true, pullDemand: "none" },
    ],
    [
      "a removal waits for a container that is being created",
      () => taskWith().runs("create").removed(),
      { isGone: false },
    ],
    [
      "a removal waits for a container that may be its own",
      () => taskWith().refused("create", conflict).removed(),
      { isGone: false },
    ],
    ["a removal waits for a container that has exited", () => taskWith().ended().removed(), { isGone: false }],
    ["a step of pre_start may write", step, { containerIds: ["c1", "step"], mayWrite: true }],
    [
      "a step that has failed provides the log",
      () => step().exits(1, { containerId: "step" }).runs(),
      { containerForLogs: "step" },
    ],
    [
      "a revived container is not ending",
      () => taskWith().ended().shutDown().revived(),
      { mayWrite: true, ending: undefined },
    ],
    ["it is ending once its task is removed", () => taskWith().ended().revived().removed(), { ending }],
    ["a project's folders are data", () => assigned({ Mounts: [folder()] }, project), { folders: ["/srv/data"] }],
    ["a stack's folders are not", () => assigned({ Mounts: [folder()] }), { folders: [] }],
    [
      "unnamed volumes are data if its service keeps them",
      () =>
        taskWith({ volumes: [] })
          .answers("create", { volumes: [{ Name: "a" }] })
          .runs(),
      { written: ["a"] },
    ],
    [
      "otherwise they are not",
      () =>
        taskWith()
          .answers("create", { volumes: [{ Name: "a" }] })
          .runs(),
      { written: [] },
    ],
  ])("%s", (_, make, expected) => {
    const { controller } = make()
    const facts = Object.keys(expected).map((key) => [key, Object(controller)[key]])
    expect(Object.fromEntries(facts)).toMatchObject(expected)
  })
})

describe("the report of a task that runs", () => {
  it.each([
    ["a service that others wait for", 7, { serviceLabels: { [reportStartLabel]: "true" } }],
    ["a task with hooks", 7, { container: hooked({ PreStop: [hook] }) }],
    ["any other task", 0, {}],
  ])("before the first health check of %s has the process %i", (_, PID, given) => {
    expect(taskWith(given).answers("start", unchecked).runs().status.ContainerStatus?.PID).toBe(PID)
  })

  it.each([
    ["the leader's request", { Revision: 2 }, true],
    ["an earlier request", { Revision: 3 }, false],
    ["a request that was withdrawn", undefined, false],
  ])("has a pull's result only for the present request: %s", (_, Prefetch, isShown) => {
    const task = taskWith({ task: { Prefetch } }).runs()
    task.controller.prefetched({ Revision: 2 } as never)
    expect("Prefetched" in task.status).toBe(isShown)
  })

  it("has the news of its volumes", () => {
    const task = taskWith()
      .answers("create", { volumes: [{ Name: "a" }] })
      .runs()
    task.controller.volumeChanged({ Name: "a", Target: "/a" })
    expect(task.status.Volumes).toEqual([{ Name: "a", Target: "/a" }])
  })

  it.each([
    [true, ["activity"], 2_000],
    [false, ["activity", "stop"], undefined],
  ])("says whether an unhealthy replica with data is spared for a user's command: %s", (runsCommand, ops, wake) => {
    const task = withData().answers("activity", { runsCommand, failures: 3, retries: 3 }).runs().turns("unhealthy")
    expect([task.ops(), task.controller.nextWake(), "Spared" in task.status]).toEqual([ops, wake, runsCommand])
  })
})

describe("a project's tag without a digest", () => {
  const given = (Image: string) => ({
    container: { Image, Mounts: [volume("data", { Target: "/var/lib/postgresql/data" })] },
    serviceLabels: project,
  })
  const app = { serviceLabels: project }

  it.each([
    ["is not pulled again where a database has run from it", given("postgres:16"), given("postgres:16"), "create"],
    ["is pulled where a database has run from another tag", given("postgres:15"), given("postgres:16"), "pull"],
    ["is pulled again for an application", app, app, "pull"],
  ])("%s", (_, before, after, first) => {
    const earlier = taskWith(before)
    expect([earlier.ops()[0], earlier.node.add(after).ops()[0]]).toEqual(["pull", first])
  })
})
