// Ordinary faults under both orchestrators. What Docker does was observed on a swarm of Docker 28.5.
import { describe, expect, it } from "vitest"
import { always, runSchedule } from "../../../sim/chaos/index.ts"
import { Cluster } from "../../../sim/index.ts"

const nginx = { image: "nginx:1.27-alpine", ports: ["8080:80"] }
const on = (host: string) => ({ placement: { constraints: [`node.hostname == ${host}`] } })

function running(orchestrator: "drydock" | "swarm", web: object, more = {}): Cluster {
  const cluster = new Cluster({ orchestrator, seed: 1, managers: 1, workers: 2, strict: true, ...more })
  cluster.deploy({ text: JSON.stringify({ services: { web } }) }, "shop")
  cluster.converge()
  return cluster
}

const exitCodesOn = (cluster: Cluster, host: string) =>
  cluster.world
    .host(host)
    ?.engine.containers()
    .map(({ State }) => State.ExitCode)

describe("a clean stop of Docker", () => {
  const stops = {
    stop: (cluster: Cluster) => cluster.stop("worker1"),
    stopEngine: (cluster: Cluster) => cluster.stopEngine("worker1"),
    "shut-down": (cluster: Cluster) => cluster.act({ do: "shut-down", host: "worker1" }),
  }
  const script = (text: string) => ({ image: "alpine:3", command: ["sh", "-c", text], deploy: on("worker1") })

  it.each(Object.entries(stops))("with %s loses no request, unlike a crash", (_, stop) => {
    const lostBy = (fault: (cluster: Cluster) => void): number => {
      const cluster = running("swarm", { ...nginx, deploy: { replicas: 3 } })
      const traffic = cluster.traffic("http://manager1:8080/", { rate: 10 })
      fault(cluster)
      cluster.run("8s")
      cluster.recover()
      cluster.run("20s")
      return traffic.stop().failed
    }
    expect(lostBy(stop)).toBeLessThanOrEqual(1)
    expect(lostBy((cluster) => cluster.crash("worker1"))).toBeGreaterThan(10)
  })

  it.each(Object.entries(stops))("with %s keeps the exit code that the program gives at SIGTERM", (_, stop) => {
    const cluster = running("swarm", script("trap 'exit 3' TERM; sleep 1000 & wait"))
    stop(cluster)
    cluster.run("1s")
    expect(exitCodesOn(cluster, "worker1")).toEqual([3])
  })

  it("kills a task after 10 s, whatever its grace period, and a start waits for that", () => {
    const cluster = running("swarm", { ...script("sleep 1000 & wait"), stop_grace_period: "1m" })
    cluster.stopEngine("worker1")
    cluster.startEngine("worker1")
    expect(cluster.runUntil(() => cluster.world.host("worker1")?.running === true)).toBeCloseTo(10_000, -2)
    cluster.converge()
    expect(cluster.containers("shop_web")).toHaveLength(1)
  })

  it("ends a service with condition: on-failure for good, if the node is back before it is down", () => {
    const deploy = { ...on("worker1"), restart_policy: { condition: "on-failure" } }
    const cluster = running("swarm", { ...nginx, deploy })
    cluster.stopEngine("worker1")
    cluster.run("3s")
    cluster.startEngine("worker1")
    cluster.run("40s")
    expect(cluster.tasks("shop_web").map(({ Status }) => Status.State)).toEqual(["complete"])
  })

  it.each([
    [137, {}],
    [0, { cleanStops: true }],
  ])("in a schedule exits with %i if that has %o, so a saved one keeps its course", (exitCode, field) => {
    const steps = [{ do: "stop", host: "worker1", wait_ms: 2_000 }] as const
    const schedule = { target: "cluster", seed: 1, managers: 1, workers: 1, steps, ...field } as const
    const setup = (cluster: Cluster): void => {
      cluster.deploy({ text: JSON.stringify({ services: { web: { ...nginx, deploy: on("worker1") } } }) }, "shop")
      cluster.converge()
    }
    const { run } = runSchedule(schedule, [always("anything", () => true)], { orchestrator: "swarm", setup })
    expect(exitCodesOn(run.cluster, "worker1")?.[0]).toBe(exitCode)
  })
})

describe.each(["drydock", "swarm"] as const)("as %s", (orchestrator) => {
  const isDrydock = orchestrator === "drydock"

  it.each([1, 2, 3, 4, 5, 6, 7, 8])("a node that has returned answers after converge, with seed %i", (seed) => {
    const deploy = { replicas: 2, placement: { constraints: ["node.role == manager"] } }
    const cluster = running(orchestrator, { ...nginx, deploy }, { seed, managers: 3 })
    cluster.isolate("worker1")
    cluster.run("30s")
    cluster.heal()
    cluster.converge()
    expect(cluster.fetch("http://worker1:8080/").status).toBe(200)
  })

  it.each(["crash", "stop"] as const)(
    "a node without tasks answers after a %s, a quick start and converge",
    (fault) => {
      const cluster = running(orchestrator, { ...nginx, deploy: on("worker2") })
      cluster[fault]("worker1")
      cluster.run("2s")
      cluster.start("worker1")
      cluster.converge()
      expect(cluster.fetch("http://worker1:8080/").status).toBe(200)
    },
  )

  it(`a lost node gets no connections after ${isDrydock ? "3 s" : "5 s or more"}`, () => {
    const cluster = running(orchestrator, { ...nginx, deploy: { replicas: 3 } })
    cluster.crash("worker1")
    cluster.run("3100ms")
    expect(cluster.world.host("manager1")?.view?.unreachable.size).toBe(isDrydock ? 1 : 0)
  })

  it(`a service's last task ${isDrydock ? "still gets" : "gets no"} connections from a node that cannot reach it`, () => {
    const cluster = running(orchestrator, { ...nginx, deploy: on("worker1") })
    cluster.cut("worker1", "worker2")
    cluster.run("30s")
    const accepted = cluster.world.host("worker2")?.dataPlane.accept(8080, { turn: 0 })
    expect(accepted?.state).toBe(isDrydock ? "unreachable" : "refused")
  })

  it(`a node that has missed a heartbeat gets ${isDrydock ? "no " : ""}new tasks`, () => {
    const cluster = running(orchestrator, { ...nginx, deploy: { replicas: 0 } })
    cluster.isolate("worker1")
    cluster.run("9s")
    cluster.scale("shop_web", 3)
    cluster.run("200ms")
    const { ID, Status } = cluster.node("worker1")
    expect(Status.State).toBe("ready")
    expect(cluster.tasks("shop_web").some(({ NodeID }) => NodeID === ID)).toBe(!isDrydock)
  })
})

describe("nginx, when the only task behind a name without a virtual IP is replaced", () => {
  function failedRequests(server: string, upstream = ""): number {
    const stack = (version: number) => ({
      services: {
        proxy: { ...nginx, configs: [{ source: "site", target: "/etc/nginx/conf.d/default.conf" }] },
        api: {
          image: nginx.image,
          environment: { VERSION: String(version) },
          deploy: { endpoint_mode: "dnsrr", update_config: { order: "start-first" } },
        },
      },
      configs: { site: { external: true } },
    })
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
    cluster.createConfig("site", `${upstream} server { listen 80; ${server} }`)
    cluster.deploy({ text: JSON.stringify(stack(1)) }, "shop")
    cluster.converge()
    const traffic = cluster.traffic("http://localhost:8080/", { rate: 1 })
    cluster.run("2s")
    cluster.deploy({ text: JSON.stringify(stack(2)) }, "shop")
    cluster.run("12m")
    return traffic.stop().failed
  }
  const byVariable = "location / { set $api api; proxy_pass http://$api; }"

  it("keeps the old address for Docker's time to live of 600 s", () => {
    expect(failedRequests(`resolver 127.0.0.11; ${byVariable}`)).toBeCloseTo(595, -1.4)
  })

  it("keeps it only for the time in valid=", () => {
    expect(failedRequests(`resolver 127.0.0.11 valid=30s; ${byVariable}`)).toBeCloseTo(22, -1.2)
  })

  it("looks a server with resolve up again", () => {
    const upstream = "upstream all { zone all 64k; resolver 127.0.0.11 valid=30s; server api resolve; }"
    expect(failedRequests("location / { proxy_pass http://all; }", upstream)).toBeCloseTo(22, -1.2)
  })
})
