import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { limits } from "../../../core/limits.ts"
import { isUp } from "../../../sim/docker/engine/containers/container.ts"
import { drydockAt } from "../../cli/container/session.ts"
import { file, Troubled, unwrapped } from "../../nodes/diagnosis/problems/troubled.ts"
import { eventually } from "../../support/eventually.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"
import { database, unprotected, withVolume } from "./volume-cluster.ts"

/** An operator at the engine's own socket, with one container of a host. */
function atEngine(
  cluster: Pick<ReturnType<typeof database>["cluster"], "world" | "apply" | "runUntil">,
  host = "worker1",
  index = 0,
) {
  const containers = () => cluster.world.host(host)?.engine.containers() ?? []
  const running = () => containers().flatMap(({ Id, State }) => (isUp(State) ? Id : []))
  const containerId = running()[index] ?? ""
  const seen = { mostRunning: 0, signals: [] as Array<string | undefined> }
  cluster.world.listen((_, { Action, Actor }) => {
    seen.mostRunning = Math.max(seen.mostRunning, running().length)
    if (Action === "kill") seen.signals.push(Actor.Attributes.signal)
  })

  const start = (id = containerId) => cluster.apply({ type: "engine", host, request: { op: "start", containerId: id } })
  function stop(): void {
    cluster.apply({ type: "engine", host, request: { op: "stop", containerId, grace_ms: 1_000 } })
    cluster.runUntil(() => !running().includes(containerId))
  }
  function restart(): void {
    stop()
    start()
  }
  return { old: containerId, containers, running, seen, start, stop, restart }
}

describe("through the engine's socket", () => {
  it("a restarted container is stopped gracefully before its successor starts, and never starts again", () => {
    const { cluster, seen: logs } = database("follow")
    const { old, running, seen, start, restart } = atEngine(cluster)
    restart()
    expect(running()).toEqual([old])
    expect(logs()).toEqual(["worker1: first"])
    start()
    expect(seen).toEqual({ mostRunning: 1, signals: [seen.signals[0], seen.signals[0]] })

    cluster.act({ do: "crash", host: "worker1" })
    cluster.act({ do: "start", host: "worker1" })
    start()
    expect(running()).not.toContain(old)
  })

  it("a project's anonymous volume gets no second writer either", async () => {
    const troubled = new Troubled()
    await troubled.release(file("image: nginx, volumes: [/data], deploy: { labels: { drydock.keep: 'true' } }"))
    const { old, running, seen, restart } = atEngine(troubled.cluster, troubled.home)
    restart()
    troubled.cluster.run("30s")
    expect(running()).toEqual([expect.not.stringMatching(old)])
    expect(seen.mostRunning).toBe(1)
  })

  it("a restart of one of the replicas that share a volume leaves the others running, and adds no writer", () => {
    const { cluster } = database("follow")
    cluster.createService({ ...withVolume("app", undefined, "data", 2), Labels: { "drydock.share": "true" } })
    cluster.run("30s")
    const { old, running, seen, start, restart } = atEngine(cluster, "worker1", 1)
    const others = running().filter((id) => id !== old)
    restart()
    cluster.run("30s")
    start()
    expect(running()).toEqual([...others, expect.not.stringMatching(old)])
    expect(seen.mostRunning).toBe(3)
  })

  it("a successor waits for a fence that fails at first", () => {
    const { cluster } = database("follow")
    const { old, running, seen, start, stop } = atEngine(cluster)
    const fault = { kind: "fail-next", op: "fence", error: "connection reset" } as const
    cluster.apply({ type: "engine", host: "worker1", request: { op: "fault", fault } })
    stop()
    cluster.runUntil(() => running().length > 0)
    start()
    expect(running()).toEqual([expect.not.stringMatching(old)])
    expect(seen.mostRunning).toBe(1)
  })

  it("a replaced container that lacks its fence is killed when it starts, and is fenced then", () => {
    const { cluster } = database("follow")
    const { containers, running, seen, start, stop } = atEngine(cluster)
    stop()
    cluster.run("30s")
    const successors = running()
    for (const { State } of containers()) Object.assign(State, { IsFenced: undefined })
    start()
    expect(running()).toHaveLength(2)

    cluster.run("5s")
    start()
    expect(running()).toEqual(successors)
    expect(seen.signals.at(-1)).toBe("9")
  })

  it("a container cannot start on the copy that a move has left behind", () => {
    const { cluster, move, runsOn } = database("follow")
    const { running, start, restart } = atEngine(cluster)
    restart()
    move("worker2")
    runsOn("worker2")
    start()
    expect(running()).toEqual([])
  })

  it("a container that already runs beside its successor is killed when the volume gets its protection", () => {
    const { cluster } = unprotected()
    const { old, running, seen, start, restart } = atEngine(cluster)
    restart()
    cluster.run("30s")
    const successors = running().filter((id) => id !== old)
    expect(running()).toHaveLength(2)

    cluster.act({ do: "update-service", service: "db", spec: withVolume("db", "follow") })
    cluster.run("30s")
    start()
    expect(running()).toEqual(successors)
    expect(seen.signals.at(-1)).toBe("9")
  })

  it("a container without a protected volume keeps running, and why and the screen name it until it stops", async () => {
    const troubled = new Troubled()
    await troubled.release(file("image: nginx"))
    const { old, containers, running, stop, restart } = atEngine(troubled.cluster, troubled.home)
    restart()
    await troubled.type("service update --detach --force shop_app")
    expect(running()).toContain(old)

    const words = `the container ${containers()[0]?.Name} runs`
    for (const name of ["shop_app", "shop_app.1"]) expect((await troubled.run("why", name)).text).toContain(words)
    expect(unwrapped(await troubled.screen())).toContain(words)
    stop()
    troubled.cluster.run("5s")
    expect(troubled.problems).toEqual([])
  })
})

describe("through Drydock's socket", () => {
  let simulation: ServedSimulation
  beforeAll(async () => {
    simulation = await serveSimulation("restarts", 50)
  })
  afterAll(() => simulation.close())

  const on = (host: string, line: string) => drydockAt(simulation.hosts.get(host) ?? "", line.split(" "))
  async function succeed(host: string, line: string): Promise<string> {
    const result = await on(host, line)
    expect(result).toMatchObject({ code: 0 })
    return result.stdout.trim()
  }
  /** Returns a function that finds the only container on the service's volume. */
  async function create(name: string, options: string, host = "worker1") {
    const mount = `--label drydock.volume=follow --mount src=${name},dst=/data --constraint node.hostname==${host}`
    await succeed("manager1", `service create --detach --name ${name} ${mount} ${options} nginx:1`)
    const list = () => succeed(host, `ps -q -f volume=${name}`)
    await eventually("it runs", async () => (await list()) !== "")
    return async () => {
      const ids = await list()
      expect(ids).toMatch(/^\w+$/)
      return ids
    }
  }

  it("each restart of one ID replaces the replica's container, and a start waits for the next", async () => {
    const writer = await create("db", "--update-order start-first")
    const ids = [await writer()]
    for (let round = 0; round < 2; round++) {
      await succeed("worker1", `restart ${ids[0]}`)
      ids.push(await writer())
    }

    const advice = /restarts by itself.*compose stop.*volume export/
    expect((await on("worker1", `stop ${ids[2]}`)).stderr).toMatch(advice)
    await succeed("worker1", `start ${ids[2]}`)
    expect(new Set([...ids, await writer()]).size).toBe(4)
    expect(await succeed("manager1", "why db")).toMatch(advice)
  })

  it.each(["none", "on-failure"])("with the restart policy %s, the container itself starts again", async (policy) => {
    const writer = await create(policy, `--restart-condition ${policy}`)
    const id = await writer()
    await succeed("worker1", `restart ${id}`)
    expect(await writer()).toBe(id)
  })

  it("a restart of an old ID brings back the last container once the attempts are used up", async () => {
    const writer = await create("once", "--restart-max-attempts 1")
    const first = await writer()
    await succeed("worker1", `restart ${first}`)
    const last = await writer()
    const startTimes = new Set<string>()
    for (const line of [`restart ${first}`, `restart ${first}`, `start ${first}`]) {
      await succeed("worker1", line)
      expect(await writer()).toBe(last)
      startTimes.add(await succeed("worker1", `inspect -f {{.State.StartedAt}} ${last}`))
    }
    expect(startTimes.size).toBe(2)
  })

  it("a start with --attach fails if another container takes over, and names the service's logs", async () => {
    const writer = await create("attached", "--restart-delay 1s")
    const id = await writer()
    await succeed("worker1", `stop ${id}`)
    expect(await on("worker1", `start --attach ${id}`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("service logs --follow attached"),
    })
    await succeed("worker1", `start ${id}`)
    expect(await writer()).not.toBe(id)
  })

  it("a killed job goes on in its next attempt, and a completed one runs again in its own container", async () => {
    const writer = await create("job", "--mode replicated-job")
    const first = await writer()
    await succeed("worker1", `restart --signal KILL ${first}`)
    const second = await writer()
    expect(second).not.toBe(first)

    await succeed("worker1", `stop ${second}`)
    await succeed("worker1", `start ${second}`)
    expect(await writer()).toBe(second)
  })

  it("if no successor comes in time, the container starts itself, and gives way later", async () => {
    const writer = await create("late", "--restart-delay 1s")
    const id = await writer()
    const { replicaStart_ms } = limits
    Object.assign(limits, { replicaStart_ms: 200 })
    onTestFinished(() => void Object.assign(limits, { replicaStart_ms }))
    await succeed("manager1", "node update --availability pause worker1")
    await succeed("worker1", `restart ${id}`)
    expect(await writer()).toBe(id)

    await succeed("manager1", "node update --availability active worker1")
    await eventually(
      "the successor runs",
      async () => ![id, ""].includes(await succeed("worker1", "ps -q -f volume=late")),
    )
    expect(await writer()).not.toBe(id)
  })

  it("a restart waits for the successor even if the history limit removes the old container first", async () => {
    const writer = await create("brief", "--restart-delay 1s")
    const id = await writer()
    await succeed("manager1", "swarm update --task-history-limit 1")
    await succeed("manager1", "node update --availability pause worker1")
    const restart = on("worker1", `restart ${id}`)
    await eventually("it is removed", async () => (await succeed("worker1", "ps -aq -f volume=brief")) === "")
    await succeed("manager1", "swarm update --task-history-limit 5")
    await succeed("manager1", "node update --availability active worker1")
    expect(await restart).toMatchObject({ code: 0 })
    expect(await writer()).not.toBe(id)
  })

  /** Returns the container that stays behind. */
  async function createAndMove(name: string, options: string, from: string, to: string): Promise<string> {
    const id = await (await create(name, options, from))()
    const constraints = `--constraint-rm node.hostname==${from} --constraint-add node.hostname==${to}`
    await succeed("manager1", `service update ${constraints} ${name}`)
    return id
  }

  it.each(["any", "none"])("a manager restarts a replica that has moved, with the policy %s", async (policy) => {
    const name = `moved-${policy}`
    const id = await createAndMove(name, `--restart-condition ${policy}`, "manager1", "worker1")
    const startTime = async () =>
      succeed("worker1", `inspect -f {{.State.StartedAt}} ${await succeed("worker1", `ps -q -f volume=${name}`)}`)
    for (const command of ["start", "restart", "restart"]) {
      const before = await startTime()
      await succeed("manager1", `${command} ${id}`)
      expect((await startTime()) !== before).toBe(command === "restart")
    }
    expect(await succeed("manager1", `ps -q -f volume=${name}`)).toBe("")
  })

  it("a worker refuses to start or restart a replica that has moved, and names its new node", async () => {
    const id = await createAndMove("left", "--restart-delay 1s", "worker1", "manager1")
    const refusal = { code: 1, stderr: expect.stringContaining("moved to manager1") }
    for (const command of ["start", "restart"]) expect(await on("worker1", `${command} ${id}`)).toMatchObject(refusal)
    expect(await succeed("worker1", "ps -q -f volume=left")).toBe("")
  })
})
