import { describe, expect, it } from "vitest"
import type { NodeProblem } from "../../../core/model/node.ts"
import { ClusterMetrics } from "../../../nodes/daemon/metrics/cluster-metrics.ts"
import { isWhole } from "../../../rehearsal/outcome.ts"
import { Rehearsal } from "../../../rehearsal/rehearsal.ts"
import { outlooks, type ServiceState } from "../../../scheduler/condition/condition.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { opened } from "../../rehearsal/opened.ts"
import { Shop } from "../../support/shop.ts"

const size = { managers: 1, workers: 1 }
const file = (keys: string, others = ""): string => `services: { app: { ${keys} }, ${others} }`
const server = (deploy: string, more = ""): string => `image: nginx, deploy: { ${deploy} }, ${more}`
const script = (text: string, deploy = ""): string =>
  `image: alpine, command: [sh, -c, "${text}"], deploy: { ${deploy} }`
const never = "restart_policy: { condition: none }"
const nowhere = "placement: { constraints: [node.labels.disk==ssd] }"
const hostPort = "ports: [{ target: 80, published: 80, mode: host }]"
const check = (test: string): string => `healthcheck: { test: "${test}", interval: 1s, retries: 1 }`

async function metrics({ cluster }: Shop): Promise<string> {
  const store = cluster.world.bestStore()
  return store ? new ClusterMetrics(0).render(store, true) : ""
}

function converges(text: string): boolean {
  const cluster = new Cluster({ seed: 1, ...size })
  cluster.deploy({ text }, "shop")
  try {
    cluster.converge({ within: "20s" })
    return true
  } catch (error) {
    expect(String(error)).toContain("shop_app")
    return false
  }
}

function startsInRehearsal(text: string): boolean {
  const { stack, nodes } = opened(text, size)
  const rehearsal = new Rehearsal({ seed: 1, nodes, stack: stack.specs })
  rehearsal.settle()
  const sample = rehearsal.monitor.present(rehearsal.serviceName("app"))
  return sample !== undefined && isWhole(sample)
}

/** The last column: a rehearsal cannot be asked, because it replaces programs by stand-ins and gives nodes the labels that a stack needs. */
const situations: ReadonlyArray<readonly [string, ServiceState, string, "not rehearsed"?]> = [
  ["a server", "running", server("")],
  ["three replicas", "running", server("replicas: 3")],
  ["no replicas", "running", server("replicas: 0")],
  ["a global server", "running", server("mode: global")],
  ["a global server for managers", "running", server("mode: global, placement: { constraints: [node.role==manager] }")],
  ["a healthy server", "running", server("", check("true"))],
  ["a server that would not be restarted", "running", server(never)],
  ["a host port on each node", "running", server("replicas: 2", hostPort)],
  ["a one-shot service", "completed", script("true", never)],
  [
    "a one-shot service that is restarted on failure",
    "completed",
    script("true", "restart_policy: { condition: on-failure }"),
  ],
  ["a global one-shot service", "completed", script("true", `mode: global, ${never}`)],
  ["a missing image", "degraded", "image: nosuch/app"],
  ["a global service's missing image", "degraded", "image: nosuch/app, deploy: { mode: global }"],
  ["a missing image that is not tried again", "down", `image: nosuch/app, deploy: { ${never} }`],
  ["attempts that run out", "down", "image: nosuch/app, deploy: { restart_policy: { max_attempts: 1, delay: 1s } }"],
  ["too little memory", "degraded", server("resources: { reservations: { memory: 900G } }")],
  ["too few CPUs", "degraded", server("resources: { reservations: { cpus: '900' } }")],
  [
    "a global service without capacity",
    "degraded",
    server("mode: global, resources: { reservations: { memory: 900G } }"),
  ],
  ["too few nodes for a host port", "degraded", server("replicas: 3", hostPort)],
  ["too few nodes for one replica on each", "degraded", server("replicas: 3, placement: { max_replicas_per_node: 1 }")],
  ["a constraint that no node meets", "degraded", server(nowhere), "not rehearsed"],
  ["a global service that fits no node", "degraded", server(`mode: global, ${nowhere}`), "not rehearsed"],
  ["a crash loop", "degraded", script("sleep 2; exit 1"), "not rehearsed"],
  ["a one-shot service that fails", "down", script("exit 1", never), "not rehearsed"],
  ["a server that exits with 0 for good", "down", `${script("true", never)}, ports: ["80:80"]`, "not rehearsed"],
  ["a server that is stopped as unhealthy for good", "down", server(never, check("false")), "not rehearsed"],
  ["a periodic program", "completed", script("true", "restart_policy: { delay: 1h }"), "not rehearsed"],
  ["a job", "completed", script("true", "mode: replicated-job"), "not rehearsed"],
  ["a job that fails", "down", script("exit 1", `mode: replicated-job, ${never}`), "not rehearsed"],
]

describe("the command, the library, the screen, why and the rehearsal agree", () => {
  it.for(situations)("that %s means %s", async ([, state, keys, exception]) => {
    const world = new Shop()
    const isWell = outlooks[state] === "well"
    const { code, text } = await world.deploy(file(keys), "--timeout", "20s")
    expect(code, text).toBe(isWell ? 0 : state === "down" ? 2 : 5)
    const shown = state === "degraded" && world.cluster.running("shop_app").length === 0 ? "down" : state
    expect(world.healthLine()).toBe(isWell ? "all tasks run" : `1 service ${shown}`)
    expect(JSON.parse((await world.run("why", "--json", "shop_app")).text).Statements[0].State).toBe(state)
    expect(converges(file(keys))).toBe(isWell)
    if (exception === undefined) expect(startsInRehearsal(file(keys))).toBe(isWell)
  })
})

describe("a deploy", () => {
  it("fails if a service falls into a crash loop while another one starts", async () => {
    const slow = 'slow: { image: nginx, healthcheck: { test: "true", interval: 35s } }'
    const { code, text } = await new Shop().deploy(file(script("sleep 12; exit 1"), slow))
    expect(code, text).toBe(2)
  })

  it("completes each new release of a one-shot service", async () => {
    const world = new Shop()
    for (const word of ["one", "two"]) expect((await world.deploy(file(script(`echo ${word}`, never)))).code).toBe(0)
    expect(world.started("app")).toHaveLength(2)
  })

  it("does not wait because of crashes that are long past", async () => {
    const world = new Shop()
    await world.deploy(file(server("")))
    for (const span_ms of [80_000, 600_000]) {
      world.cluster.act({ do: "exit", service: "shop_app" })
      world.cluster.run(span_ms)
    }
    expect((await world.deploy(file(server("")), "--timeout", "30s")).code).toBe(0)
  })

  it("does not count the ended task of a global service on a node that is drained since", async () => {
    const world = new Shop()
    const text = file(server(`mode: global, ${never}`))
    await world.deploy(text)
    world.cluster.act({ do: "exit", service: "shop_app", host: "worker1" })
    world.cluster.run(5_000)
    world.cluster.act({ do: "drain", host: "worker1" })
    expect((await world.deploy(text)).code).toBe(0)
    expect(world.healthLine()).toMatch(/^all tasks run/)
  })

  it("names a paused node, where a global service keeps its old task", async () => {
    const world = new Shop()
    await world.deploy(file(server("mode: global")))
    world.cluster.act({ do: "pause", host: "worker1" })
    expect((await world.deploy(file(server("mode: global", "user: nobody")))).text).toContain("worker1 is paused")
  })

  it("does not blame an older release for its timeout", async () => {
    const world = new Shop()
    expect((await world.deploy(file(script("echo OLD-BUG; exit 1", never)))).text).toContain("OLD-BUG")
    await world.deploy(file("image: nginx"))
    const { code, text } = await world.deploy(
      file('image: nginx, healthcheck: { test: "true", interval: 5m }'),
      "--timeout",
      "8s",
    )
    expect(code).toBe(5)
    expect(text).not.toMatch(/OLD-BUG|exit/)
  })

  it("follows ten services with about as many requests as one", async () => {
    const requestsFor = async (length: number): Promise<number> => {
      const world = new Shop()
      let count = 0
      world.intercept = (_, send) => {
        count++
        return send()
      }
      expect(
        (await world.deploy(`services: { ${Array.from({ length }, (_, i) => `s${i}: { image: nginx }`)} }`)).code,
      ).toBe(0)
      return count
    }
    expect(await requestsFor(10)).toBeLessThan((await requestsFor(1)) + 9)
  })
})

it("why STACK shows the release, a failing constraint, and a crash's last line without its password", async () => {
  const world = new Shop()
  const crash = `${script("echo cannot use $$PASSWORD; exit 1")}, environment: { PASSWORD: hunter22 }`
  await world.deploy(file(crash, `db: { ${server(nowhere)} }, web: { image: nginx }`), "--timeout", "20s")
  const { text } = await world.run("why", "shop")
  expect(text).toMatch(/^stack shop has 1 of 3 services running or complete\nrelease 1 was deployed/)
  expect(text).toContain("in its log: cannot use ***\n")
  expect(text).toContain("none meets the constraint node.labels.disk==ssd")
  expect(await metrics(world)).toContain('drydock_service_condition{service="shop_db",state="degraded"} 1')
})

it.each([
  ["port-taken", "worker1 cannot open the published port 80/tcp"],
  ["overlay-silent", "worker1 gets no answer from manager1"],
  ["peer-excluded", "worker1 avoids manager1"],
] as const)("a node's report of %s is in the health line, why and the metrics until it ends", async (Type, words) => {
  const world = new Shop()
  const { cluster } = world
  await world.deploy(file(server("mode: global", 'ports: ["80:80"]')))
  const report = (...problems: ReadonlyArray<NodeProblem>): void => {
    cluster.world.host("worker1")?.node?.runtime.setProblems(problems)
    cluster.run(6_000)
  }
  report({ Type, Subject: Type === "port-taken" ? "80/tcp" : (cluster.world.leader()?.nodeId ?? "") })
  expect(world.healthLine()).toContain(words)
  for (const name of ["worker1", "shop_app", "shop"]) expect((await world.run("why", name)).text).toContain(words)
  expect(await metrics(world)).toContain(`type="${Type}"`)
  report()
  expect(world.healthLine()).toBe("all tasks run")
  expect(await metrics(world)).not.toContain(`type="${Type}"`)
})

it("converge() does not pass a program that crashes every few minutes", () => {
  const cluster = new Cluster({ seed: 1, ...size })
  cluster.deploy({ text: file(script("sleep 130; exit 1")) }, "shop")
  cluster.run("7m")
  expect(() => cluster.converge()).toThrow("shop_app")
})

it("converge() does not pass a global job that a drain has cut off", () => {
  const cluster = new Cluster({ seed: 1, ...size })
  cluster.deploy({ text: file(script("sleep 60", "mode: global-job")) }, "shop")
  cluster.run("10s")
  cluster.drain("worker1")
  expect(() => cluster.converge()).toThrow("1 of 2 tasks complete")
})
