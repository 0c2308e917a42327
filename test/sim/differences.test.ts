// Swarm's results are those of Docker 28.5 on three nodes.
import { describe, expect, it } from "vitest"
import type { Orchestrator } from "../../core/model/differences.ts"
import { Cluster } from "../../sim/index.ts"

const obedient = "trap 'exit 0' TERM; sleep 100000 & wait"
const stubborn = "trap '' TERM; sleep 100000 & wait"
const on = (node: string) => ({ placement: { constraints: [`node.hostname==${node}`] } })
const service = (script: string, deploy: object = {}, more: object = {}) => ({
  image: "busybox:1.36",
  command: ["sh", "-c", script],
  deploy,
  ...more,
})

class Shop extends Cluster {
  constructor(orchestrator: Orchestrator, options: object = {}) {
    const images = [{ repository: "acme/missing", exists: false }]
    super({ seed: 1, managers: 1, workers: 2, strict: true, images, orchestrator, ...options })
  }

  send(services: object): string {
    try {
      this.deploy({ text: JSON.stringify({ services, volumes: { data: {} } }) }, "shop")
      return "accepted"
    } catch (error) {
      return (error as Error).message
    }
  }

  settle(services: object): this {
    expect(this.send(services)).toBe("accepted")
    this.converge({ within: "5m" })
    return this
  }

  /** The IDs of the containers that run at each quarter of a second. */
  watch(seconds: number) {
    return Array.from({ length: 4 * seconds }, () => {
      this.run(250)
      return this.containers().map(({ id }) => id)
    })
  }

  most = (seconds: number) => Math.max(...this.watch(seconds).map((ids) => ids.length))
  sh = (name: string, command: string) => this.exec(this.running(name)[0], command)
}

/** Runs a story on both, and expects Drydock's result and Swarm's. */
function differs(name: string, expected: readonly [unknown, unknown], story: (as: Orchestrator) => unknown) {
  it(name, () => expect([story("drydock"), story("swarm")]).toEqual(expected))
}

describe("two containers on one volume", () => {
  const db = (more: object = {}) => ({ db: service(stubborn, on("worker1"), { volumes: ["data:/data"], ...more }) })

  differs("only Swarm runs them when a cut-off node returns", [1, 2], (as) => {
    const shop = new Shop(as).settle(db())
    shop.isolate("worker1")
    shop.run("30s")
    shop.heal()
    return shop.most(40)
  })

  differs("only Swarm runs them after stack rm and a deploy, on a network that stays", [1, 2], (as) => {
    const shop = new Shop(as)
    const text = JSON.stringify({
      services: db({ networks: ["host"] }),
      volumes: { data: {} },
      networks: { host: { external: true } },
    })
    shop.deploy({ text }, "shop")
    shop.converge()
    shop.removeStack("shop")
    shop.deploy({ text }, "shop")
    return shop.most(20)
  })

  differs("neither runs them after stack rm and a deploy, on the stack's own network", [1, 1], (as) => {
    const shop = new Shop(as).settle(db())
    shop.removeStack("shop")
    shop.send(db())
    const most = shop.most(20)
    expect(shop.running("shop_db")).toHaveLength(1)
    return most
  })

  differs("only Swarm runs them when a second deploy follows at once", [1, 2], (as) => {
    const shop = new Shop(as).settle(db())
    shop.send(db({ environment: { V: "2" } }))
    shop.run("1s")
    shop.send(db({ environment: { V: "3" } }))
    return shop.most(20)
  })

  differs("only Swarm runs them after scaling to 0 and back", [1, 2], (as) => {
    const shop = new Shop(as).settle(db())
    shop.scale("shop_db", 0)
    shop.scale("shop_db", 1)
    return shop.most(20)
  })

  differs("only Swarm runs them in an update with a grace period of 90 s", [1, 2], (as) => {
    const shop = new Shop(as).settle(db({ stop_grace_period: "90s" }))
    shop.send(db({ stop_grace_period: "90s", environment: { V: "2" } }))
    return shop.most(100)
  })

  differs("neither runs them in an ordinary update", [1, 1], (as) => {
    const shop = new Shop(as).settle(db())
    shop.send(db({ environment: { V: "2" } }))
    return shop.most(30)
  })
})

describe("a start-first update", () => {
  const healthcheck = { test: "sleep 3", interval: "1s" }
  const web = (script: string, failure_action: string, V = "1") => ({
    web: service(
      script,
      { update_config: { order: "start-first", failure_action }, placement: { constraints: ["node.role==worker"] } },
      { healthcheck, environment: { V } },
    ),
  })
  /** Begins an update, and returns the nodes of the old task and of the new one, which is not healthy yet. */
  function begin(shop: Shop): ReadonlyArray<string | undefined> {
    shop.settle(web(obedient, "pause")).send(web(obedient, "pause", "2"))
    const [old] = shop.containers()
    shop.runUntil(() => shop.containers().length === 2)
    return [old?.host, shop.containers().find(({ id }) => id !== old?.id)?.host]
  }

  differs("that continues after failures stops the good task only on Swarm", [1, 0], (as) => {
    const shop = new Shop(as).settle(web(obedient, "continue"))
    const [good] = shop.containers()
    shop.send(web("exit 1", "continue"))
    shop.run("60s")
    return shop.containers().filter(({ id }) => id === good?.id).length
  })

  differs("waits for a lost node only on Swarm", ["completed", "updating"], (as) => {
    const shop = new Shop(as)
    shop.isolate(begin(shop)[1])
    shop.run("3m")
    return shop.service("shop_web").UpdateStatus?.State
  })

  differs("gets a second new task for a drained old one only on Swarm", [2, 3], (as) => {
    const shop = new Shop(as)
    shop.drain(begin(shop)[0])
    const started = new Set(shop.watch(40).flat()).size
    expect(shop.containers()).toHaveLength(1)
    return started
  })
})

differs("only Swarm may begin an update with any slot", [[1], [1, 2, 3]], (as) => {
  const firstSlots = Array.from({ length: 12 }, (_, seed) => {
    const web = (V: string) => ({ web: service(obedient, { replicas: 3 }, { environment: { V } }) })
    const shop = new Shop(as, { seed }).settle(web("1"))
    shop.send(web("2"))
    shop.runUntil(() => shop.containers().length === 2)
    return [1, 2, 3].find((slot) => !shop.containers().some((container) => container.slot === slot))
  })
  return [...new Set(firstSlots)].sort()
})

describe("a repeated deploy", () => {
  differs(
    "stops another good replica only on Swarm",
    [
      [3, 3],
      [2, 1],
    ],
    (as) => {
      const web = service(obedient, { replicas: 3, restart_policy: { delay: "15s" } })
      const shop = new Shop(as).settle({ web })
      return [1, 2].map(() => {
        shop.send({ web: { ...web, image: "acme/missing:2" } })
        shop.run("30s")
        return shop.containers().length
      })
    },
  )

  differs("runs a completed job again only on Swarm", [1, 2], (as) => {
    const services = { job: service("true", { mode: "replicated-job" }) }
    return new Shop(as).settle(services).settle(services).tasks("shop_job").length
  })

  differs("during an update costs the rollback only on Swarm", ["rollback_completed", undefined], (as) => {
    const deploy = { replicas: 3, update_config: { monitor: "30s", delay: "30s", failure_action: "rollback" } }
    const shop = new Shop(as).settle({ web: service(obedient, deploy) })
    for (const wait of ["6s", "2m"] as const) {
      shop.send({ web: service("sleep 12; exit 1", deploy) })
      shop.run(wait)
    }
    expect(shop.running().filter(({ Spec }) => Spec.ContainerSpec?.Args?.includes(obedient)).length).toBeGreaterThan(1)
    return shop.service("shop_web").UpdateStatus?.State
  })
})

describe("a deploy", () => {
  const afterRemoval = (as: Orchestrator, node: string, wait_ms: number) => {
    const services = { web: service(stubborn, on(node)) }
    const shop = new Shop(as).settle(services)
    shop.removeStack("shop")
    shop.run(wait_ms)
    return shop.send(services)
  }
  const notFound = "failed to create service shop_web: Error response from daemon: network shop_default not found"

  differs("right after stack rm misses its network only on Swarm", ["accepted", notFound], (as) =>
    afterRemoval(as, "manager1", 0),
  )
  differs("misses it for as long as the manager's task is stopping", ["accepted", notFound], (as) =>
    afterRemoval(as, "manager1", 8_000),
  )
  differs("works once that task has stopped", ["accepted", "accepted"], (as) => afterRemoval(as, "manager1", 15_000))
  differs("works at once if the task was on a worker", ["accepted", "accepted"], (as) => afterRemoval(as, "worker1", 0))

  differs("that is refused has changed some services only on Swarm, as the seed decides", [[0], [0, 1, 2]], (as) => {
    const changed = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map((seed) => {
      const shop = new Shop(as, { seed, workers: 0 })
      const refused = service(obedient, { placement: { constraints: ["node.role=worker"] } })
      expect(shop.send({ a: service(obedient), b: refused, c: service(obedient) })).toContain("shop_b")
      return shop.services().length
    })
    return [...new Set(changed)].sort()
  })
})

describe("the name of a service", () => {
  const resolves = (shop: Shop, name: string) =>
    shop.sh("shop_client", `getent hosts ${name} || nslookup ${name}`).exitCode === 0
  const client = service(obedient)

  differs("without a task resolves only on Drydock", [true, false], (as) =>
    resolves(new Shop(as).settle({ client, api: service(obedient, { replicas: 0 }) }), "api"),
  )

  differs("whose task has yet to become healthy resolves only on Drydock", [true, false], (as) => {
    const shop = new Shop(as)
    shop.send({ client, api: service(obedient, {}, { healthcheck: { test: "false", start_period: "10m" } }) })
    shop.run("20s")
    return resolves(shop, "api")
  })

  differs("whose last task is still stopping resolves on both", [true, true], (as) => {
    const shop = new Shop(as).settle({ client, api: service(stubborn) })
    shop.scale("shop_api", 0)
    shop.run("5s")
    return resolves(shop, "api")
  })
})

describe("managers", () => {
  const web = service(obedient, on("worker1"))

  it.each(["stopEngine", "hangEngine"] as const)("stop with their engine only on Swarm: %s", (fault) => {
    const replaced = (["drydock", "swarm"] as const).map((as) => {
      const shop = new Shop(as).settle({ web })
      const [task] = shop.running()
      shop[fault]("manager1")
      shop.failTask(task)
      shop.run("30s")
      const during = shop.containers().length
      shop.startEngine("manager1")
      shop.converge()
      return [during, shop.containers().length]
    })
    expect(replaced).toEqual([
      [1, 1],
      [0, 1],
    ])
  })

  differs("hand over at a stop only on Drydock", [true, false], (as) => {
    const shop = new Shop(as, { managers: 3 })
    const old = shop.leader()
    shop.stop(old)
    return shop.runUntil(() => ![undefined, old].includes(shop.leader())) < 9_000
  })

  differs("keep their leader when one returns from a partition only on Drydock", [true, false], (as) => {
    const shop = new Shop(as, { managers: 3 })
    const { elections } = shop.raft()
    shop.isolate(shop.leader() === "manager1" ? "manager2" : "manager1")
    shop.run("50s")
    shop.heal()
    shop.run("45s")
    return shop.raft().elections.length === elections.length
  })

  differs("take 30 s after an election to miss the old leader only on Swarm", [false, true], (as) => {
    const shop = new Shop(as, { managers: 3 })
    const old = shop.leader()
    shop.crash(old)
    shop.runUntil(() => ![undefined, old].includes(shop.leader()))
    return shop.runUntil(() => shop.node(old).Status.State === "down") > 25_000
  })

  differs("keep an update's delay through an election only on Drydock", [1, 2], (as) => {
    const deploy = { ...on("worker1"), replicas: 3, update_config: { delay: "120s" } }
    const shop = new Shop(as, { managers: 3 }).settle({ web: service(obedient, deploy) })
    shop.send({ web: service(obedient, deploy, { environment: { V: "2" } }) })
    shop.run("12s")
    shop.crash(shop.leader())
    shop.run("58s")
    return shop.running().filter(({ Spec }) => Spec.ContainerSpec?.Env?.includes("V=2")).length
  })

  it("of a swarm that a test creates with init are Swarm's too", () => {
    const shop = new Shop("swarm", { managers: 0, workers: 1 })
    shop.init("node1")
    shop.settle({ web: service(obedient) })
    expect(() => shop.rollbackStack("shop")).toThrow("Docker's swarm keeps no releases")
  })
})

describe("a failing job", () => {
  it.each([
    ["one replica and max_attempts", { mode: "replicated-job", restart_policy: { max_attempts: 1 } }, false],
    ["one replica and condition none", { mode: "replicated-job", restart_policy: { condition: "none" } }, false],
    [
      "two replicas and max_attempts",
      { mode: "replicated-job", replicas: 2, restart_policy: { max_attempts: 1 } },
      true,
    ],
    [
      "two replicas and condition none",
      { mode: "replicated-job", replicas: 2, restart_policy: { condition: "none" } },
      true,
    ],
    ["one node and max_attempts", { mode: "global-job", ...on("worker1"), restart_policy: { max_attempts: 1 } }, true],
    [
      "one node and condition none",
      { mode: "global-job", ...on("worker1"), restart_policy: { condition: "none" } },
      false,
    ],
    ["three nodes and condition none", { mode: "global-job", restart_policy: { condition: "none" } }, true],
  ])("with %s stops on Drydock, and on Swarm as it does on Docker", (_, deploy, goesOnInSwarm) => {
    const goesOn = (["drydock", "swarm"] as const).map((as) => {
      const shop = new Shop(as)
      shop.send({ job: service("sleep 2; exit 1", deploy) })
      shop.run("40s")
      return shop.most(10) > 0
    })
    expect(goesOn).toEqual([false, goesOnInSwarm])
  })
})

describe("equally loaded nodes", () => {
  // Docker gave 18 of 24 such tasks to one of three nodes, and 2 and 4 to the others.
  differs(
    "take turns on Drydock, and one wins about three ties in four on Swarm",
    [1 / 3, expect.closeTo(0.75, 0.7)],
    (as) => {
      const shop = new Shop(as).settle({ web: service(obedient) })
      const counts = new Map<unknown, number>()
      for (let restart = 0; restart < 96; restart++) {
        for (const replicas of [0, 1]) {
          shop.scale("shop_web", replicas)
          shop.runUntil(() => shop.running().length === replicas)
        }
        const host = shop.hostOf(shop.running()[0])
        counts.set(host, (counts.get(host) ?? 0) + 1)
      }
      expect(counts.size).toBe(3)
      return Math.max(...counts.values()) / 96
    },
  )
})
