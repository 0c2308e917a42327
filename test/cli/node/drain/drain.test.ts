import * as Effect from "effect/Effect"
import { afterEach, describe, expect, it } from "vitest"
import { main } from "../../../../cli/run.ts"
import { httpEngine } from "../../../../client/connection/http.ts"
import { seconds } from "../../../../core/instant.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import { fromAnswer } from "../../../../nodes/api/http/route.ts"
import { Cluster } from "../../../../sim/index.ts"
import { type Served, serve } from "../../../nodes/api/served.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"

let served: Served | undefined
afterEach(async () => {
  await served?.close()
  served = undefined
})

const Image = "nginx:1"
const startFirst = { UpdateConfig: { Parallelism: 1, Order: "start-first" } } as const
const pinned = { TaskTemplate: { ContainerSpec: { Image }, Placement: { Constraints: ["node.hostname==worker1"] } } }
const withData = { ContainerSpec: { Image, Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] } } as const

/** Services that all run on worker1, and a free manager. Further workers are paused. Only a label protects a volume. */
async function started(services: Record<string, Partial<ServiceSpec>>, workers = 1) {
  const cluster = new Cluster({ seed: "drain", managers: 1, workers })
  served = await serve({ gateway: { request: (request) => Effect.suspend(() => fromAnswer(cluster.ask(request))) } })
  const { docker } = served
  cluster.request({ op: "volume.default", policy: "per-node" })
  cluster.pause("manager1")
  for (let worker = 2; worker <= workers; worker++) cluster.pause(`worker${worker}`)
  for (const [Name, spec] of Object.entries(services))
    cluster.createService({ Name, TaskTemplate: { ContainerSpec: { Image } }, ...spec })
  cluster.runUntil(() => Object.keys(services).every((name) => cluster.running(name).length > 0))
  cluster.activate("manager1")
  cluster.run(seconds(10))
  async function drain(args: string, { answer = "", whileWaiting = () => {} } = {}) {
    let text = ""
    const write = (more: string | Uint8Array) => {
      text += more
    }
    const connect = () => ({
      engine: httpEngine(docker, "test"),
      host: docker,
      out: write,
      err: write,
      isTerminal: false,
      columns: 120,
      env: {},
      cwd: "/",
      ...(answer && { console: { isTerminal: true } as never }),
      stdin: async () => Buffer.from(answer),
      now: () => cluster.now,
      async sleep(milliseconds: number) {
        whileWaiting()
        // Fewer polls than a user would see.
        cluster.run(milliseconds * (cluster.now - start > seconds(20) ? 40 : 1))
      },
      onInterrupt: () => () => {},
    })
    const start = cluster.now
    const code = await main(["node", "drain", ...args.split(" ")], { out: write, err: write, connect })
    return { code, text }
  }
  const availability = () => cluster.nodes().find((node) => node.Description.Hostname === "worker1")?.Spec.Availability
  return { cluster, drain, availability }
}

const lines = (text: string) => text.trimEnd().split("\n")
const lastLine = (text: string) => lines(text).at(-1)

describe("drydock node drain", () => {
  it("follows the tasks to their new node, and succeeds", async () => {
    const { cluster, drain } = await started({ web: startFirst, agent: { Mode: { Global: {} } } })
    const { code, text } = await drain("worker1")
    expect([code, lines(text).slice(0, 2), lastLine(text)]).toEqual([
      0,
      ["1 task will start, 2 stop, 0 will find no node", "Draining worker1"],
      "worker1 is drained: 1 task moved",
    ])
    expect(lines(text).filter((line) => line.includes("web.1"))).toEqual([
      "web.1 is running on manager1",
      "web.1 has stopped on worker1",
    ])
    expect([...cluster.running("web"), ...cluster.running("agent")].map((task) => cluster.hostOf(task))).toEqual([
      "manager1",
      "manager1",
    ])
  })

  it("prints each move once, and the old task's stop before the new one's start", async () => {
    const { drain } = await started({ db: { Labels: { "drydock.volume": "follow" }, TaskTemplate: withData } })
    expect(lines((await drain("worker1")).text)).toEqual([
      "1 task will start, 1 stop, 0 will find no node",
      "Draining worker1",
      "db.1 has stopped on worker1",
      "volume data has moved to manager1",
      "db.1 is running on manager1",
      "worker1 is drained: 1 task moved",
    ])
  })

  it("changes nothing in a dry run, which has no times if no step is delayed", async () => {
    const { drain, availability } = await started({ web: {} })
    expect(lines((await drain("--dry-run worker1")).text)).toEqual([
      "  stop   web.1  from worker1",
      "  start  web.1  on manager1",
      "1 task would start, 1 stop, 0 would find no node",
      "Nothing was changed.",
    ])
    expect(availability()).toBe("active")
  })

  it("names data that is left behind before and after, and asks on a terminal", async () => {
    const { drain, availability } = await started({ db: { TaskTemplate: withData } })
    const missing = "missing data: db.1 on manager1: volume data is on worker1"
    const refused = await drain("worker1", { answer: "n\n" })
    expect([refused.code, availability()]).toEqual([1, "active"])
    expect(refused.text).toContain(missing)
    const { code, text } = await drain("worker1", { answer: "y\n" })
    expect([code, lines(text).at(-2)]).toEqual([0, `Warning: ${missing}`])
  })

  it("warns with the node on which the task runs, if the plan named another", async () => {
    const { cluster, drain } = await started({ db: { TaskTemplate: withData } }, 2)
    let hasLeft = false
    const { text } = await drain("--force worker1", {
      whileWaiting() {
        if (hasLeft) return
        hasLeft = true
        cluster.activate("worker2")
        cluster.drain("manager1")
      },
    })
    expect(cluster.running("db").map((task) => cluster.hostOf(task))).toEqual(["worker2"])
    expect(text).toMatch(/^missing data: db.1 on manager1/)
    expect(text).toContain("Warning: missing data: db.1 on worker2: volume data is on worker1")
  })

  it("starts no task without its data in a script, unless it is forced", async () => {
    const { drain, availability } = await started({ db: { TaskTemplate: withData } })
    expect(await drain("worker1")).toEqual({
      code: 1,
      text: expect.stringMatching(/1 task would start.*empty volume, pass --force/s),
    })
    expect(availability()).toBe("active")
    expect((await drain("--force worker1")).code).toBe(0)
  })

  it("needs no force in a script for a volume of which each node has its own", async () => {
    const { drain } = await started({ cache: { Labels: { "drydock.volume": "per-node" }, TaskTemplate: withData } })
    expect(await drain("worker1")).toEqual({ code: 0, text: expect.stringContaining("1 task will start") })
  })

  it("names a folder of the node that it leaves, and needs no force for it", async () => {
    const Mounts = [
      { Type: "bind", Source: "/srv/pg", Target: "/data", BindOptions: { CreateMountpoint: true } },
    ] as const
    const { drain } = await started({ db: { TaskTemplate: { ContainerSpec: { Image: "nginx", Mounts } } } })
    const { code, text } = await drain("worker1")
    expect([code, lines(text).at(-2)]).toEqual([
      0,
      "Warning: not copied: db.1 on manager1: folder /srv/pg stays on worker1",
    ])
  })

  it("exits with 8 if the node is empty and a replica waits for it, also when it is run again", async () => {
    const { cluster, drain } = await started({ web: pinned, api: {} })
    for (const { code, text } of [await drain("worker1"), await drain("worker1")]) {
      expect([code, lastLine(text)]).toEqual([8, "worker1 is drained, but web.1 waits for its return"])
      expect(text).toMatch(
        /\nweb\.1 is pending: no suitable node.*\nTo use the node again: drydock node activate worker1\n/,
      )
    }
    cluster.activate("worker1")
    cluster.run(seconds(30))
    expect(cluster.running("web")).toHaveLength(1)
  })

  it("counts a replica that was still starting on the node", async () => {
    const { cluster, drain } = await started({ api: {} })
    const Healthcheck = { Test: ["CMD", "true"], Interval: 120e9 }
    cluster.createService({
      Name: "web",
      TaskTemplate: { ...pinned.TaskTemplate, ContainerSpec: { Image, Healthcheck } },
    })
    cluster.run(seconds(10))
    expect(lastLine((await drain("worker1")).text)).toBe("worker1 is drained, but web.1 waits for its return")
  })

  describe("with a replica that waits for its restart delay", () => {
    /** The service "backup" has exited on worker1, and its next task waits there. */
    async function exited(code: number, delay_s: number, Placement = {}) {
      const scene = await started({})
      const ContainerSpec = { Image: "alpine", Command: ["sh", "-c", `sleep 5; exit ${code}`] }
      const RestartPolicy = { Delay: delay_s * 1e9 }
      scene.cluster.pause("manager1")
      scene.cluster.createService({ Name: "backup", TaskTemplate: { ContainerSpec, RestartPolicy, Placement } })
      scene.cluster.run(seconds(15))
      scene.cluster.activate("manager1")
      return scene
    }

    it("does not wait for the next run of a periodic task, which then starts on another node", async () => {
      const { cluster, drain } = await exited(0, 600)
      const { code, text } = await drain("--timeout 1m worker1")
      expect([code, lastLine(text)]).toEqual([0, "worker1 is drained: 0 tasks moved"])
      cluster.runUntil(() => cluster.running("backup").length > 0, { within: "11m" })
      expect(cluster.running("backup").map((task) => cluster.hostOf(task))).toEqual(["manager1"])
    })

    it("exits with 8 if only the drained node suits it", async () => {
      const { drain } = await exited(1, 30, pinned.TaskTemplate.Placement)
      const { code, text } = await drain("worker1")
      expect([code, lastLine(text)]).toEqual([8, "worker1 is drained, but backup.1 waits for its return"])
    })

    it("fails without a long wait if the replica has failed, and its delay is long", async () => {
      const { drain } = await exited(1, 86_400)
      const { code, text } = await drain("--timeout 1m worker1")
      expect([code, lastLine(text)]).toEqual([1, "The drain of worker1 has failed: backup.1 is down"])
      expect(text).toContain("backup.1 waits for its restart delay: task: non-zero exit (1)")
    })
  })

  it("lets a migration finish on the node, and succeeds", async () => {
    const shop = new Shop()
    const pinnedHere = { placement: { constraints: ["node.hostname==worker1"] } }
    const migrate = { ...server, command: "sleep 60", restart: "no", deploy: pinnedHere }
    shop.save({ migrate, web: { ...server, depends_on: { migrate: { condition: "service_completed_successfully" } } } })
    await shop.does("stack deploy --detach --compat spec -c compose.yaml shop")
    shop.cluster.run("10s")
    await shop.does("node drain worker1")
    expect(shop.started("migrate").map(({ State }) => [State.Status, State.ExitCode])).toEqual([["exited", 0]])
  })

  it("names each waiting replica once if nothing else is left to wait for", async () => {
    const shop = new Shop({ workers: 0 })
    shop.save(
      { db: { ...server, volumes: ["data:/data"] }, web: { ...server, deploy: { replicas: 3 } } },
      { volumes: { data: {} } },
    )
    await shop.does("stack deploy --compat spec -c compose.yaml shop")
    shop.parts = { sleep: async (milliseconds) => shop.cluster.run(milliseconds) }
    const pending = lines(await shop.does("node drain manager1", 8)).filter((line) => line.includes("is pending"))
    expect(pending).toHaveLength(4)
  })

  it("waits for the other tasks if a volume cannot move, and then names the task that stays", async () => {
    const Healthcheck = { Test: ["CMD", "true"], Interval: 90e9 }
    const Placement = { Constraints: ["node.role==worker"] }
    const { cluster, drain } = await started(
      {
        db: { Labels: { "drydock.volume": "follow" }, TaskTemplate: { ...withData, Placement } },
        web: {
          ...startFirst,
          TaskTemplate: {
            ContainerSpec: { Image, Healthcheck },
            Placement: { Constraints: ["node.hostname!=worker2"] },
          },
        },
      },
      2,
    )
    cluster.activate("worker2")
    cluster.apply({ type: "disk", host: "worker2", full: true })
    const { code, text } = await drain("--force worker1")
    expect([code, lastLine(text)]).toEqual([1, "The drain of worker1 has failed: db.1 still runs there"])
    expect(text).not.toContain("is drained")
    const hostsOf = (name: string) => cluster.running(name).map((task) => cluster.hostOf(task))
    expect([hostsOf("db"), hostsOf("web")]).toEqual([["worker1"], ["manager1"]])
  })

  it("does not call a node drained that is down, and succeeds if its replicas run elsewhere", async () => {
    const { cluster, drain } = await started({ api: {} })
    cluster.crash("worker1")
    cluster.run(seconds(60))
    const { code, text } = await drain("worker1")
    expect([code, lastLine(text)]).toEqual([
      0,
      expect.stringContaining("whether its containers have stopped is unknown"),
    ])
    expect(text).not.toContain("is drained")
  })

  it("fails for a node that is down if one of its tasks has found no other node", async () => {
    const { cluster, drain } = await started({ web: pinned, api: {} })
    cluster.crash("worker1")
    cluster.run(seconds(60))
    const { code, text } = await drain("worker1")
    expect([code, lastLine(text)]).toEqual([1, "The drain of worker1 has failed: it is down, and web.1 has not moved"])
  })

  it("waits for the deadline of a start-first task that finds no node, or until its own timeout", async () => {
    const { cluster, drain } = await started({ web: startFirst })
    cluster.pause("manager1")
    const early = await drain("--timeout 10s worker1")
    expect(early.text).toMatch(/pending.*\nweb\.1 has not stopped\nThe drain of worker1 timed out, and continues.*\n$/)
    expect(early.text).toContain("; the old task runs on for up to 5 minutes\n")
    expect([early.code, cluster.running("web").length]).toEqual([1, 1])
    expect([(await drain("worker1")).code, cluster.running("web").length]).toEqual([8, 0])
  })

  it("is followed by a hint at rebalance when the node is activated, which moves nothing", async () => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    const set = { ...server, volumes: ["data:/data"], deploy: { ...onWorker, replicas: 2 } }
    shop.save({ set }, { volumes: { data: { name: "data-{{.Task.Slot}}" } } })
    await shop.does("stack deploy --compat spec -c compose.yaml shop")
    expect(await shop.does("node activate worker1")).toBe("Node worker1 is active.\n")

    await shop.does("node drain worker1")
    expect(await shop.does("node activate worker1")).toContain("drydock rebalance")
    shop.settle()
    expect(shop.hosts("set")).toEqual(["worker2"])
    await shop.does("rebalance")
    shop.settle()
    expect(shop.hosts("set").toSorted()).toEqual(["worker1", "worker2"])
  })

  it("fails when the restart policy leaves the slot empty", async () => {
    const { drain } = await started({
      once: { TaskTemplate: { ContainerSpec: { Image }, RestartPolicy: { Condition: "none" } } },
    })
    const { code, text } = await drain("worker1")
    expect([code, text]).toEqual([1, expect.stringContaining("\nonce.1 is not replaced: its restart policy")])
  })

  it("fails when the replacement keeps crashing", async () => {
    const { cluster, drain } = await started({ web: {} })
    const whileWaiting = () => {
      for (const task of cluster.running("web"))
        if (cluster.hostOf(task) === "manager1") cluster.failTask(task, { exitCode: 3 })
    }
    const { code, text } = await drain("worker1", { whileWaiting })
    expect([code, text]).toEqual([1, expect.stringContaining("\nweb.1 keeps failing: task: non-zero exit (3)")])
  })

  it("fails when somebody makes the node active again", async () => {
    const { cluster, drain } = await started({ web: { ...pinned, ...startFirst } })
    const { code, text } = await drain("worker1", { whileWaiting: () => cluster.activate("worker1") })
    expect([code, text]).toEqual([1, expect.stringContaining("The drain was cancelled")])
  })
})
