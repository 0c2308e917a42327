// Advice that names a setting is tested by applying that setting, and judged like the commands of the suite `advice`.

import { expect, it } from "vitest"
import { sentence } from "../../../../nodes/protocol/history.ts"
import { Cluster } from "../../../../sim/cluster/cluster.ts"
import { isAdvice } from "../../../../testbed/suites/advice/operator.ts"
import { admitsLoss, flawOf } from "../../../../testbed/suites/advice/wording.ts"

interface Trial {
  /** The service before the incident, if it ran. It then gets a file in its volume. */
  readonly working?: object
  readonly broken?: object
  readonly incident?: (cluster: Cluster) => void
  readonly fixed: object
  /** Whether the fix starts a container on an empty volume. */
  readonly startsEmpty?: boolean
}

const web = (deploy: object, more: object = {}) => ({ image: "nginx:alpine", deploy, ...more })
const script = (text: string, more: object = {}) => ({ image: "alpine:3", command: ["sh", "-c", text], ...more })
const stored = { volumes: ["data:/var/lib/postgresql/data"] }
const cached = { volumes: ["data:/cache"] }
const onWorkers = { placement: { constraints: ["node.role==worker"] } }
const db = (deploy: object, more: object = stored) => ({
  image: "postgres:17",
  environment: { POSTGRES_PASSWORD: "example" },
  deploy,
  ...more,
})
const hostPort = (mode: string) => ({ ports: [{ target: 80, published: 8080, mode }] })
const reserving = (memory: string) => ({ resources: { reservations: { memory } } })
const restarting = (restart_policy: object) => ({ ...script("sleep infinity"), deploy: { restart_policy } })
const checked = (command: string, healthcheck: object) =>
  script(command, { healthcheck: { test: "test -e /tmp/up", interval: "2s", retries: 2, ...healthcheck } })
const slowStart = "sleep 20; touch /tmp/up; sleep infinity"
const busyAtTimes = "if [ -e /tmp/seen ]; then sleep 3; fi; touch /tmp/seen"
const client = (networks: ReadonlyArray<string>) =>
  script("while nc -z peer 80; do sleep 5; done; exit 1", { networks })

function crashTwice(cluster: Cluster): void {
  for (let round = 0; round < 2; round++) {
    for (const task of cluster.running("shop_app")) cluster.failTask(task)
    cluster.run("30s")
  }
}

/** Simulated programs use no memory of their own, so the kernel's kill is injected. */
const exceedLimit = (cluster: Cluster): void => cluster.oomKill(cluster.running("shop_app")[0])

const loseNode = (cluster: Cluster): void => cluster.crash(cluster.containers("shop_app")[0]?.host ?? "")

/** The trials, by the words of the advice. */
const trials: Readonly<Record<string, Trial>> = {
  "lower deploy.resources.reservations": { broken: web(reserving("900G")), fixed: web(reserving("1G")) },
  "then: lower deploy.resources.reservations": {
    working: db({}),
    broken: db(reserving("900G")),
    fixed: db(reserving("1G")),
  },
  "lower deploy.replicas": {
    broken: web({ replicas: 4, placement: { max_replicas_per_node: 1 } }),
    fixed: web({ replicas: 3, placement: { max_replicas_per_node: 1 } }),
  },
  "change deploy.placement.constraints": {
    broken: web({ placement: { constraints: ["node.labels.disk==ssd"] } }),
    fixed: web(onWorkers),
  },
  "use mode: ingress": {
    broken: web({ replicas: 4 }, hostPort("host")),
    fixed: web({ replicas: 4 }, hostPort("ingress")),
  },
  "set update_config.order to stop-first": {
    broken: web({ replicas: 3, update_config: { order: "start-first" } }, hostPort("host")),
    incident: (cluster) => cluster.act({ do: "force-update", service: "shop_app" }),
    fixed: web({ replicas: 3, update_config: { order: "stop-first" } }, hostPort("host")),
  },
  "set restart_policy.condition to any": {
    broken: restarting({ condition: "none" }),
    incident: crashTwice,
    fixed: restarting({ condition: "any" }),
  },
  "remove restart_policy.max_attempts": {
    broken: restarting({ max_attempts: 1 }),
    incident: crashTwice,
    fixed: restarting({}),
  },
  "raise healthcheck.start_period": {
    broken: checked(slowStart, {}),
    fixed: checked(slowStart, { start_period: "40s" }),
  },
  "raise healthcheck.timeout": {
    broken: checked("sleep infinity", { test: busyAtTimes, timeout: "1s" }),
    fixed: checked("sleep infinity", { test: busyAtTimes, timeout: "10s" }),
  },
  "make healthcheck.test ask only its own container": {
    broken: web({}, { healthcheck: { test: "curl -f http://peer:81/", interval: "2s", retries: 1 } }),
    fixed: web({}, { healthcheck: { test: "curl -f http://localhost/", interval: "2s", retries: 1 } }),
  },
  "put both on one network": { broken: client(["other"]), fixed: client(["other", "default"]) },
  "give the service the label drydock.volume=per-node": {
    working: web(onWorkers, cached),
    incident: loseNode,
    fixed: web({ ...onWorkers, labels: { "drydock.volume": "per-node" } }, cached),
    startsEmpty: true,
  },
  "set max_replicas_per_node: 1": {
    working: db({}),
    broken: db({ replicas: 2 }),
    fixed: db({ replicas: 2, placement: { max_replicas_per_node: 1 } }),
    startsEmpty: true,
  },
  "put {{.Task.Slot}} into the volume's name": {
    working: db({}),
    broken: db({ replicas: 2 }),
    fixed: db({ replicas: 2 }, { volumes: ["slotted:/var/lib/postgresql/data"] }),
    startsEmpty: true,
  },
  "raise deploy.resources.limits.memory": {
    broken: web({ resources: { limits: { memory: "16M" } } }),
    incident: exceedLimit,
    fixed: web({ resources: { limits: { memory: "256M" } } }),
  },
  "set user to a number": {
    broken: script("sleep infinity", { user: "shopkeeper" }),
    fixed: script("sleep infinity", { user: "1000" }),
  },
  "run one replica": { working: db({}), broken: db({ replicas: 2 }), fixed: db({ replicas: 1 }) },
}

function deploy(cluster: Cluster, app: object): void {
  const volumes = { data: {}, slotted: { name: "data-{{.Task.Slot}}" } }
  const file = { services: { app, peer: { image: "nginx:alpine" } }, networks: { other: {} }, volumes }
  cluster.deploy({ text: JSON.stringify(file) }, "shop")
  cluster.run("1m")
}

/** The path of a file in the service's volume. */
const markOf = (cluster: Cluster): string =>
  `${cluster.service("shop_app").Spec.TaskTemplate.ContainerSpec?.Mounts?.[0]?.Target}/mark`

const lacksMark = (cluster: Cluster): boolean =>
  cluster.running("shop_app").some((task) => cluster.exec(task, `test -e ${markOf(cluster)}`).exitCode !== 0)

function linesOfWhy(cluster: Cluster): ReadonlyArray<string> {
  const { Statements } = cluster.request({ op: "why", name: "shop_app" })
  return Statements.map((statement) => `${"  ".repeat(statement.Depth)}${sentence(statement)}`)
}

it.each(Object.entries(trials))("the advice to %s works, and names what it loses", (advice, trial) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  if (trial.working) {
    deploy(cluster, trial.working)
    cluster.exec(cluster.running("shop_app")[0], `touch ${markOf(cluster)}`)
  }
  if (trial.broken) deploy(cluster, trial.broken)
  trial.incident?.(cluster)

  // A task that crashes is no problem for the moments in which it runs.
  let lines = linesOfWhy(cluster)
  for (let look = 0; look < 30 && !lines.some((line) => line.includes(advice)); look++) {
    cluster.run("2s")
    lines = linesOfWhy(cluster)
  }
  expect(lines.join("\n")).toContain(advice)
  expect(lines.filter(isAdvice).filter(flawOf)).toEqual([])
  for (const line of lines.filter((line) => line.includes(advice)))
    expect(admitsLoss.test(line), line).toBe(trial.startsEmpty ?? false)

  deploy(cluster, trial.fixed)
  const containers = cluster.containers("shop_app")
  expect(containers).toHaveLength(cluster.service("shop_app").Spec.Mode?.Replicated?.Replicas ?? 1)
  cluster.run("2m")
  expect(cluster.containers("shop_app")).toEqual(containers)
  if (trial.working) expect(lacksMark(cluster)).toBe(trial.startsEmpty ?? false)
  if (!trial.startsEmpty) expect(cluster.request({ op: "why", name: "shop_app" }).Problems).toEqual([])
})

it("the advice to set restart_policy.condition to on-failure lets a script finish", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  deploy(cluster, script("true"))
  expect(linesOfWhy(cluster).join("\n")).toContain("set restart_policy.condition to on-failure")

  deploy(cluster, script("true", { deploy: { restart_policy: { condition: "on-failure" } } }))
  expect(cluster.containers("shop_app")).toEqual([])
  expect(cluster.request({ op: "why", name: "shop_app" }).Problems).toEqual([])
})

it("the library's advice to set drydock.volume=follow keeps a database with its data", () => {
  function drainWith(policy: string): Cluster {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.request({ op: "volume.default", policy: "per-node" })
    deploy(cluster, db({ ...onWorkers, labels: policy ? { "drydock.volume": policy } : {} }))
    cluster.exec(cluster.running("shop_app")[0], `touch ${markOf(cluster)}`)
    cluster.drain(cluster.containers("shop_app")[0]?.host ?? "")
    cluster.run("2m")
    expect(cluster.running("shop_app")).toHaveLength(1)
    return cluster
  }
  expect(drainWith("").world.leftData.get("shop_app")).toMatch(/data, set drydock.volume=follow in its deploy.labels$/)
  expect(lacksMark(drainWith("follow"))).toBe(false)
})
