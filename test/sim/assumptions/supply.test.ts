import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it, onTestFinished } from "vitest"
import { deployProject } from "../../../cli/library/index.ts"
import { assertProperty, clusterSchedules, invariants } from "../../../sim/chaos/index.ts"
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
