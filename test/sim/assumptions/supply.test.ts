import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it, onTestFinished } from "vitest"
import { deployProject } from "../../../cli/library/index.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import { satisfyConstraints } from "../../../sim/assumptions/constraints.ts"
import { attributesOf, nodesOf } from "../../../sim/assumptions/nodes.ts"
import { assertProperty, clusterSchedules, invariants } from "../../../sim/chaos/index.ts"
import { readStack } from "../../../sim/cluster/stack.ts"
import { Cluster } from "../../../sim/index.ts"

const text = `
services:
  db:
    image: postgres:17
    env_file: absent.env
    environment: { POSTGRES_PASSWORD: $DB_PASSWORD }
    networks: [edge]
    secrets: [key]
    deploy: { placement: { constraints: [node.labels.disk == ssd] } }
networks: { edge: { external: true } }
secrets: { key: { external: true } }`

const newCluster = () => new Cluster({ seed: 1, managers: 1, workers: 2, strict: true })

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), "assume-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return folder
}

it.each(["swarm", "spec"] as const)(
  "deploy with assume runs a file read as %s, and returns what it assumed",
  (compat) => {
    const cluster = newCluster()
    expect(cluster.deploy({ text }, "shop", { assume: true, compat })).toEqual([
      "Assumed: network edge exists; secret key exists",
      "Assumed: worker2 has labels.disk=ssd",
      "Assumed: $DB_PASSWORD has a made-up value",
      "Assumed: ./absent.env exists",
    ])
    cluster.converge()
    expect(cluster.containers("shop_db")).toMatchObject([{ host: "worker2" }])
  },
)

it("a label and a secret that the test has given stay as they are", () => {
  const cluster = newCluster()
  cluster.labelNode("worker1", { disk: "ssd" })
  cluster.request({ op: "secret.create", spec: { Name: "key", Data: btoa("mine") } })
  expect(cluster.deploy({ text }, "shop", { assume: true }).join()).not.toMatch(/labels|secret/)
  cluster.converge()
  expect(cluster.exec(cluster.running("shop_db")[0], "cat /run/secrets/key").stdout).toBe("mine")
})

it("a node that is drained does not get the label", () => {
  const cluster = newCluster()
  cluster.drain("worker2")
  expect(cluster.deploy({ text }, "shop", { assume: true })).toContain("Assumed: worker1 has labels.disk=ssd")
})

it("assume renames no host, and gives it no engine label or plugin", () => {
  const cluster = newCluster()
  const before = cluster.nodes().map(({ Description, Spec }) => [Description, Spec])
  const services = {
    named: { image: "nginx", deploy: { placement: { constraints: ["node.hostname == db1", "node.labels.a == b"] } } },
    engine: { image: "nginx", deploy: { placement: { constraints: ["engine.labels.gpu == yes"] } } },
    logged: { image: "nginx", logging: { driver: "loki" } },
  }
  expect(cluster.deploy({ text: JSON.stringify({ services }) }, "shop", { assume: true })).toEqual([])
  expect(cluster.nodes().map(({ Description, Spec }) => [Description, Spec])).toEqual(before)
})

const placed = (constraints: ReadonlyArray<string>, replicas = 1, more = {}) => ({
  image: "nginx",
  deploy: { replicas, placement: { constraints, max_replicas_per_node: 1 }, ...more },
})
const reserving = (memory: string) => placed(["node.labels.big == yes"], 1, { resources: { reservations: { memory } } })

it.each([
  ["a label for one task, then for three", placed(["node.labels.web == true"]), placed(["node.labels.web == true"], 3)],
  [
    "a label on a manager, then on a worker",
    placed(["node.role == manager", "node.labels.zone == eu"]),
    placed(["node.role == worker", "node.labels.zone == eu"]),
  ],
  [
    "a label with another, then without it",
    placed(["node.labels.zone == eu", "node.labels.gpu == yes"]),
    placed(["node.labels.zone == eu", "node.labels.gpu != yes"]),
  ],
  [
    "a label without another, then with it",
    placed(["node.labels.zone == eu", "node.labels.gpu != yes"]),
    placed(["node.labels.zone == eu", "node.labels.gpu == yes"]),
  ],
  ["a label for two reservations that fill a node each", reserving("5G"), reserving("5G")],
  ["a label on more nodes than there are workers", placed(["node.labels.a==1"], 4), placed(["NODE.LABELS.a == 1"])],
  ["another platform, and a node's ID", placed(["node.platform.arch == aarch64"]), placed(["node.id == x7"])],
  ["an address, and Windows", placed(["node.ip == 192.0.2.7"]), placed(["node.platform.os != linux"])],
])("all tasks of a stack or a project run with %s", async (_, a, b) => {
  const file = JSON.stringify({ services: { a, b } })
  const options = { seed: 1, managers: 1, workers: 3, strict: true }
  const [ofStack, ofProject] = [new Cluster(options), new Cluster(options)]
  ofStack.deploy({ text: file }, "shop", { assume: true })
  await deployProject(ofProject, { path: folderWith({ "compose.yaml": file }), name: "shop", assume: true })
  for (const cluster of [ofStack, ofProject]) {
    cluster.converge({ within: "60s" })
    expect(["shop_a", "shop_b"].map((name) => cluster.running(name).length)).toEqual(
      [a, b].map(({ deploy }) => deploy.replicas),
    )
  }
})

const free = (constraints: ReadonlyArray<string>, replicas = 1) => ({
  image: "nginx",
  deploy: { replicas, placement: { constraints } },
})

it.each([
  [
    {
      api: free(["node.labels.role == api"], 3),
      web: free(["node.labels.role == web"], 3),
      worker: free(["node.labels.role == jobs", "node.role == worker"]),
    },
    [3, 2, 1],
  ],
  [
    {
      a: free(["node.labels.z == a", "node.role == manager"], 3),
      b: free(["node.labels.z == b", "node.role == manager"]),
    },
    [2, 1],
  ],
  [{ a: free(["node.hostname == n1"]), b: free(["node.hostname == n1", "node.role == manager"]) }, [1, 1]],
])("replicas spread only over the nodes that no other service needs: %j", (services, counts) => {
  const { specs } = readStack({ text: JSON.stringify({ services }) }, "shop")
  const { nodes } = satisfyConstraints(nodesOf(3, 3), specs)
  const fitting = specs.services.map(({ TaskTemplate }) =>
    nodes.filter((node) => nodeMatches(constraintsOf(TaskTemplate), attributesOf(node))),
  )
  expect(fitting.map(({ length }) => length)).toEqual(counts)
})

it("a constraint on the ID of one of the cluster's nodes stays", () => {
  const cluster = newCluster()
  const { ID } = cluster.node("worker1")
  const services = { a: placed([`node.id == ${ID}`]), b: placed([`node.id != ${ID}`, "node.role == worker"]) }
  expect(cluster.deploy({ text: JSON.stringify({ services }) }, "shop", { assume: true })).toEqual([])
  cluster.converge()
  expect(["shop_a", "shop_b"].flatMap((name) => cluster.containers(name))).toMatchObject([
    { host: "worker1" },
    { host: "worker2" },
  ])
})

it("the assumptions name every secret, path, share and local image that a real cluster needs", () => {
  const keys = Array.from({ length: 12 }, (_, i) => `key${i + 10}`)
  const volumes = [
    "/srv/wiki:/pages",
    "/var/log/wiki:/log",
    "/var/run/docker.sock:/docker.sock",
    "media:/media",
    "disk:/disk",
  ]
  const file = {
    services: { wiki: { image: "own-wiki", secrets: keys, volumes }, typo: { image: "ngnix" } },
    secrets: Object.fromEntries(keys.map((key) => [key, { external: true }])),
    volumes: {
      media: { driver_opts: { type: "cifs", o: "password=hunter2", device: "//nas/media" } },
      disk: { driver_opts: { type: "none", o: "bind", device: "/mnt/disk" } },
    },
  }
  const lines = newCluster().deploy({ text: JSON.stringify(file) }, "shop", { assume: true })
  expect(lines.filter((line) => line.startsWith("Assumed"))).toEqual([
    `Assumed: secrets ${keys.slice(0, -1).join(", ")} and key21 exist`,
    "Assumed: /srv/wiki, /var/log/wiki and /mnt/disk exist on the nodes of wiki",
    "Assumed: the cifs volume shop_media can be mounted on the nodes of wiki",
    "Assumed: image own-wiki:latest is in no registry, and was built on the nodes of wiki",
  ])
})

it("an error has no escape sequence of the file", () => {
  const file = {
    services: { web: { image: "nginx", secrets: ["key"] } },
    secrets: { key: { external: true, name: "a\u001b[2J" } },
  }
  expect(() => newCluster().deploy({ text: JSON.stringify(file) }, "shop")).toThrow("secret not found: a\\u001b[2J")
})

it.each([{ "\u001b[2J": 1 }, { env_file: "\u001b[2J" }, { image: "\u001b[2J" }])(
  "the error for %j is escaped too",
  (keys) => {
    const file = { services: { web: { image: "nginx", ...keys } } }
    expect(() => newCluster().deploy({ text: JSON.stringify(file) }, "shop")).toThrow(/^\P{Cc}*(\n\P{Cc}*)*$/u)
  },
)

it("deployProject refuses options in a third argument, and says what to do about a mounted image", async () => {
  const web = { image: "nginx", volumes: [{ type: "image", source: "alpine", target: "/a" }] }
  const path = folderWith({ "compose.yaml": JSON.stringify({ services: { web } }) })
  // @ts-expect-error: JavaScript does not check it
  await expect(deployProject(newCluster(), { path }, { assume: true })).rejects.toThrow("one object of options")
  await expect(deployProject(newCluster(), { path })).rejects.toThrow("Copy its files into the service's image")
})

it("without assume, a missing secret fails the deploy, and the error names the option", async () => {
  const file = "services: { web: { image: nginx, secrets: [key] } }\nsecrets: { key: { external: true } }"
  const message = /service web: secret not found: key\n.*assume: true/s
  expect(() => newCluster().deploy({ text: file }, "shop")).toThrow(message)
  await expect(deployProject(newCluster(), { path: folderWith({ "compose.yaml": file }) })).rejects.toThrow(message)
})

it("a dry run cannot assume, because it must change nothing", () => {
  expect(() => newCluster().deploy({ text }, "shop", { assume: true, dryRun: true })).toThrow(TypeError)
})

it("assume works in the setup of a chaos property", () => {
  const setup = (cluster: Cluster): void => {
    cluster.deploy({ text }, "shop", { assume: true })
    cluster.converge()
  }
  const schedules = clusterSchedules(fc, { workers: 2, faults: ["crash", "deploy"] })
  expect(assertProperty(fc, schedules, [invariants()], { setup, strict: true, seed: 1, numRuns: 3 }).summary).toContain(
    "3 runs",
  )
})

it("deployProject with assume supplies files and answers too, and writes nothing into the folder", async () => {
  const web = `
  web:
    image: nginx
    ports: ["8080:80"]
    secrets: [token]
    volumes: [./index.html:/usr/share/nginx/html/index.html, ./nginx.conf:/etc/nginx/nginx.conf]
networks:`
  const compose = text
    .replace("\nnetworks:", web)
    .replace("secrets: { key:", "secrets: { token: { file: ./token }, key:")
  const path = folderWith({ "compose.yaml": compose, "index.html": "own page" })
  const cluster = newCluster()
  const output = await deployProject(cluster, { path, assume: true })
  expect(output).toContain("Assumed: ./absent.env and ./token exist\n")
  expect(output).toContain("Assumed: ./nginx.conf need not be mounted; you deploy with --path ./index.html=ship\n")
  expect(cluster.fetch("http://localhost:8080/").body).toBe("own page")
  expect(readdirSync(path)).toEqual(["compose.yaml", "index.html"])
})

it("a step of a build that takes time ends, and one that fails still fails the test", async () => {
  const deploy = (command: string) =>
    deployProject(newCluster(), {
      path: folderWith({ "compose.yaml": "services: { web: { build: . } }", Dockerfile: `FROM nginx\nRUN ${command}` }),
      assume: true,
    })
  expect(await deploy("sleep 3")).toContain("converged")
  await expect(deploy("false")).rejects.toThrow("returned a non-zero code: 1")
})

it("a variable that an include's environment file sets gets no made-up value", async () => {
  const path = folderWith({
    "compose.yaml": "include: [{ path: web.yaml, env_file: web.env }]",
    "web.yaml": "services: { web: { image: 'nginx:$TAG' } }",
    "web.env": "TAG=1.27",
  })
  const cluster = newCluster()
  expect(await deployProject(cluster, { path, name: "shop", assume: true })).not.toContain("Assumed")
  expect(cluster.service("shop_web").Spec.TaskTemplate.ContainerSpec?.Image).toMatch(/^nginx:1.27/)
})

it("an external object that cannot be created is named", () => {
  const file = {
    services: { web: { image: "nginx", secrets: ["key"] } },
    secrets: { key: { external: true, name: "bad name!" } },
  }
  expect(() => newCluster().deploy({ text: JSON.stringify(file) }, "shop", { assume: true })).toThrow(
    "external secret bad name!: ",
  )
})

it("a project's host file is named although a node would create its path, and an empty folder for data is not", async () => {
  const web = {
    image: "$IMAGE",
    volumes: ["/etc/app.conf:/etc/app.conf", "/srv/site:/site:ro", "/srv/uploads:/uploads"],
  }
  const path = folderWith({ "compose.yaml": JSON.stringify({ services: { web } }) })
  expect((await deployProject(newCluster(), { path, assume: true })).match(/^Assumed.*/gm)).toEqual([
    "Assumed: /etc/app.conf and /srv/site exist on the nodes of web",
    "Assumed: $IMAGE has a made-up value",
  ])
})
