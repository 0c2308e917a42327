import * as Result from "effect/Result"
import { expect, it } from "vitest"
import type { Orchestrator } from "../../core/model/differences.ts"
import { drydockVersion } from "../../core/version.ts"
import { openRehearsal, openSnapshot } from "../../rehearsal/open.ts"
import { runOptions } from "../../rehearsal/play.ts"
import { Rehearsal } from "../../rehearsal/rehearsal.ts"
import { leftOut } from "../../rehearsal/snapshot/left-out.ts"
import { othersIn, placesIn, readSnapshot, snapshotOf, snapshotText } from "../../rehearsal/snapshot/snapshot.ts"
import { deploySpecs, readStack } from "../../sim/cluster/stack.ts"

const stack = `
services:
  web:
    image: nginx
    environment: { DB: "postgres://admin:hunter2@db:5432/shop", TOKEN: hunter2 }
    secrets: [key]
  db: { image: postgres }
secrets: { key: { external: true } }
`

/** What the API of a swarm with this stack lists; an engine's own networks are among it. */
function lists(as?: Orchestrator) {
  const nodes = [
    { name: "alpha", role: "manager" as const, nodeLabels: { disk: "ssd" }, availability: "drain" as const },
  ]
  const specs = readStack({ text: stack }, "shop").specs
  const { cluster } = new Rehearsal({ seed: 1, as, nodes: [...nodes, { name: "beta", role: "worker" }], stack: specs })
  const list = (op: "network.list" | "secret.list" | "config.list") => cluster.request({ op, filters: {} }) as never
  const listed = { networks: list("network.list"), secrets: list("secret.list"), configs: list("config.list") }
  return { specs, lists: { ...listed, nodes: cluster.nodes(), services: cluster.services() } }
}

it("a snapshot of a swarm has its nodes and services, and none of its secrets", () => {
  const text = snapshotText(snapshotOf(lists().lists))
  expect(text).not.toMatch(/hunter2|admin/)
  const snapshot = Result.getOrThrow(readSnapshot(text))
  expect(snapshot.nodes).toMatchObject([
    { name: "alpha", role: "manager", availability: "drain", nodeLabels: { disk: "ssd" } },
    { name: "beta", role: "worker" },
  ])
  const web = snapshot.services.find(({ Name }) => Name === "shop_web")
  expect(web?.TaskTemplate.ContainerSpec?.Env).toEqual(["DB=db", "TOKEN="])
  expect(snapshot.secrets).toEqual(["key"])
})

it.each(["drydock", "swarm"] as const)("a snapshot of a cluster that runs %s is rehearsed on that", (as) => {
  const like = Result.getOrThrow(readSnapshot(snapshotText(snapshotOf(lists(as).lists))))
  expect(openSnapshot(like).as).toBe(as)
})

it("a snapshot that 0.14.0 has made of a Drydock cluster is rehearsed on Drydock", () => {
  const nodes = "[{ name: a, role: manager, labels: { drydock.source-ports: any, drydock.release: 0.14.0 } }]"
  const text = `{ drydock: 0.14.0, nodes: ${nodes}, networks: [], secrets: [], configs: [], services: [] }`
  expect(openSnapshot(Result.getOrThrow(readSnapshot(text))).as).toBe("drydock")
})

it("managers accept the services of a snapshot whose labels carried keys, hooks and dependencies", () => {
  const { specs, lists: swarm } = lists()
  const steering = {
    "drydock.depends-on": '[{"Service":"other","Condition":"service_started"}]',
    "drydock.volume": "stay",
  }
  const Labels = { "drydock.container": '{"ShmSize":1}', "drydock.hooks": '{"PostStart":[{"Cmd":["hunter2"]}]}' }
  const Spec = { Name: "app", Labels: steering, TaskTemplate: { ContainerSpec: { Image: "nginx", Labels } } }
  const snapshot = snapshotOf({ ...swarm, services: swarm.services.slice(0, 1).map((one) => ({ ...one, Spec })) })
  expect(snapshotText(snapshot)).not.toContain("hunter2")
  const { cluster } = new Rehearsal({
    seed: 1,
    nodes: [{ name: "alpha", role: "manager" }],
    stack: { ...specs, services: [] },
  })
  for (const spec of snapshot.services) cluster.request({ op: "service.create", spec })
  expect(cluster.services().map(({ Spec }) => Spec.Labels)).toEqual([steering])
})

it("a snapshot has none of a service's confidential values, and marks where they were removed", () => {
  const told = `
services:
  web:
    image: nginx
    entrypoint: [start, --token, hunter2]
    command: [--api-key=hunter2, --port, "8080"]
    environment: { PLAIN: "" }
    labels: { container.hunter2-is-no-name: hunter2 }
    healthcheck: { test: "curl -u ann:hunter2 http://localhost:8080/health" }
    logging: { driver: splunk, options: { splunk-token: hunter2, max-size: 10m } }
    volumes: [{ type: volume, source: data, target: /data }]
    networks: [inside]
    deploy: { labels: { "traefik.http.middlewares.auth.basicauth.users": "ann:hunter2", traefik.enable: "true" } }
volumes: { data: { driver_opts: { type: cifs, o: "username=ann,password=hunter2" }, labels: { note: hunter2 } } }
networks: { inside: { driver: overlay, driver_opts: { key: hunter2 }, labels: { note: hunter2 } } }
`
  const specs = readStack({ text: told.replaceAll("hunter2-is-no-name", "note") }, "shop").specs
  const plugins = [{ Type: "Log" as const, Name: "splunk" }]
  const nodes = [
    { name: "alpha", role: "manager" as const, nodeLabels: { disk: "ssd", "api-key": "hunter2" }, plugins },
  ]
  const { cluster } = new Rehearsal({ seed: 1, nodes, stack: { ...specs, services: [] } })
  // With its own commands, which a rehearsal would replace.
  deploySpecs(specs, (request) => cluster.request(request))
  const swarm = {
    nodes: cluster.nodes(),
    networks: cluster.request({ op: "network.list", filters: {} }) as never,
    secrets: [],
    configs: [],
    services: cluster.services(),
  }
  const snapshot = snapshotOf(swarm)
  const text = snapshotText(snapshot, leftOut(swarm, snapshot))
  expect(text).not.toMatch(/hunter2|ann/)
  expect(text.split("\n\n")[0]).toBe(
    [
      "# Left out where it may be secret:",
      "#   commands of shop_web",
      "#   health checks of shop_web",
      "#   labels of shop_web",
      "#   options of the logs of shop_web",
      "#   options of the volumes of shop_web",
      "#   labels of alpha",
      "#   labels of shop_inside",
    ].join("\n"),
  )
  const [web] = Result.getOrThrow(readSnapshot(text)).services
  expect(web?.TaskTemplate).toMatchObject({
    ContainerSpec: {
      Command: ["start", "--token", "REMOVED"],
      Args: ["--api-key=REMOVED", "--port", "8080"],
      Healthcheck: { Test: ["CMD-SHELL", "curl -u REMOVED:REMOVED http://localhost:8080/health"] },
      Mounts: [{ VolumeOptions: { DriverConfig: { Options: { type: "cifs", o: "" } } } }],
    },
    LogDriver: { Name: "splunk", Options: { "splunk-token": "", "max-size": "10m" } },
  })
  expect(web?.Labels).toMatchObject({ "com.docker.stack.namespace": "shop", "traefik.enable": "" })
})

it("a rehearsed stack replaces its deployed version in a copy of the swarm, and other stacks stay", () => {
  const { specs, lists: found } = lists()
  const snapshot = snapshotOf(found)
  expect(othersIn(snapshot, specs).services).toEqual([])
  const other = readStack({ text: "services: { api: { image: a } }" }, "stack").specs
  const { nodes } = snapshot
  const rehearsal = new Rehearsal({ seed: 1, nodes, stack: other, others: othersIn(snapshot, other) })
  expect(rehearsal.settle()).toBe(true)
  expect(
    rehearsal.cluster
      .services()
      .map(({ Spec }) => Spec.Name)
      .sort(),
  ).toEqual(["shop_db", "shop_web", "stack_api"])
})

it("the tests of a rehearsal run on the copy, with everything else that runs there", () => {
  const opened = openRehearsal("examples/rehearsal.yml", { like: snapshotOf(lists().lists) })
  const { cluster } = new Rehearsal(runOptions(opened, 1))
  const names = cluster.services().map(({ Spec }) => Spec.Name)
  expect(names).toEqual(expect.arrayContaining(["shop_web", "stack_vote"]))
})

it("a snapshot records the release that wrote it, and an unreadable one is refused with both versions", () => {
  const text = snapshotText(snapshotOf(lists().lists))
  expect(text).toContain(`drydock: ${drydockVersion}\n`)
  expect(Result.isSuccess(readSnapshot(text.replace(/^drydock: .*\n/m, "")))).toBe(true)
  expect(readSnapshot("drydock: 7.0.0\nnodes: 3\n")).toMatchObject({
    failure: expect.stringContaining(`drydock 7.0.0 wrote it, and this is ${drydockVersion}`),
  })
})

it("a snapshot says on which node a service with a volume runs", () => {
  const text = "services: { db: { image: postgres, volumes: ['data:/data'] } }\nvolumes: { data: {} }"
  const rehearsal = new Rehearsal({
    seed: 1,
    nodes: [{ name: "alpha", role: "manager" }],
    stack: readStack({ text }, "shop").specs,
  })
  rehearsal.settle()
  const { cluster } = rehearsal
  const swarm = {
    nodes: cluster.nodes(),
    services: cluster.services(),
    tasks: cluster.tasks("shop_db"),
    networks: [],
    secrets: [],
    configs: [],
  }
  const snapshot = Result.getOrThrow(readSnapshot(snapshotText(snapshotOf(swarm))))
  expect(placesIn(snapshot, readStack({ text }, "stack").specs)).toEqual(new Map([["db", ["alpha"]]]))
})
