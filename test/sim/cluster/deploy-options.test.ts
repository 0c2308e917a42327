import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { Cluster, RequestError } from "../../../sim/index.ts"

const started = () => new Cluster({ seed: 1, managers: 1, workers: 0 })
const names = (cluster: Cluster) => cluster.services().map(({ Spec }) => Spec.Name)
const reading = (files: Record<string, string>) => (path: string) =>
  path in files ? Result.succeed(Buffer.from(files[path] ?? "")) : Result.fail("no such file")

it("deploy() reads a compose project with its .env and profiles", () => {
  const cluster = started()
  const text = "services: { web: { image: nginx, environment: [WORD] }, debug: { image: redis, profiles: [debug] } }"
  const options = { compat: "spec" as const, readFile: reading({ "/shop/.env": "WORD=hello" }) }
  cluster.deploy({ text, dir: "/shop" }, "shop", options)
  cluster.converge()
  expect(cluster.exec(cluster.running("shop_web")[0], "echo $WORD").stdout).toBe("hello\n")
  expect(names(cluster)).toEqual(["shop_web"])
  cluster.deploy({ text, dir: "/shop" }, "shop", { ...options, profiles: ["debug"] })
  expect(names(cluster)).toContain("shop_debug")
})

it("deploy() prunes, and only says so in a dry run", () => {
  const cluster = started()
  cluster.deploy({ text: "services: { web: { image: nginx }, old: { image: redis } }" }, "shop")
  const file = { text: "services: { web: { image: nginx } }" }
  expect(cluster.deploy(file, "shop", { prune: true, dryRun: true })).toEqual(["- service shop_old is removed"])
  expect(names(cluster)).toHaveLength(2)
  cluster.deploy(file, "shop", { prune: true })
  expect(names(cluster)).toEqual(["shop_web"])
})

it("deploy() refuses a changed secret unless it may rotate it", () => {
  const cluster = started()
  const file = { text: "services: { web: { image: nginx, secrets: [key] } }\nsecrets: { key: { file: /key } }" }
  cluster.deploy(file, "shop", { readFile: reading({ "/key": "one" }) })
  const readFile = reading({ "/key": "two" })
  expect(() => cluster.deploy(file, "shop", { readFile })).toThrow(RequestError)
  cluster.deploy(file, "shop", { readFile, rotate: true })
  cluster.converge()
  expect(cluster.exec(cluster.running("shop_web")[0], "cat /run/secrets/key").stdout).toBe("two")
})

it("deploy() does not take over a service outside the stack", () => {
  const cluster = started()
  cluster.createService({ Name: "shop_db", TaskTemplate: { ContainerSpec: { Image: "redis" } } })
  expect(() => cluster.deploy({ text: "services: { db: { image: nginx } }" }, "shop")).toThrow("name conflicts")
})

it.each([{ compat: "compose" }, { profiles: ["a"] }, { prune: "no" }])("deploy() refuses the options %j", (options) => {
  expect(() => started().deploy({ text: "services: {}" }, "shop", Object(options))).toThrow(TypeError)
})

it.each(["swarm", "spec"] as const)("a later file overrides an earlier one, by the rules of %s", (compat) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  const base = { text: "services: { web: { image: nginx, deploy: { replicas: 1 } } }" }
  cluster.deploy([base, { text: "services: { web: { deploy: { replicas: 3 } } }" }], "s", { compat })
  expect(cluster.service("s_web").Spec.Mode).toEqual({ Replicated: { Replicas: 3 } })
  expect(() => cluster.deploy([], "s")).toThrow("at least one file")
})
