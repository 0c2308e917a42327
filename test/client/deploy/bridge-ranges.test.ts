import { expect, it } from "vitest"
import { outdatedVariables } from "../../../client/deploy/bridge-ranges.ts"
import { Checkout, sleeper } from "./project.ts"

const pool = "10.248.0.0/14"

it.each([
  ["172.16.0.1/12 192.168.0.1/16", undefined, [pool]],
  ['["127.0.0.1","172.18.0.0/16"]', ["10.248.3.0/24"], [pool]],
  ["172.0.0.0/8", undefined, [pool]],
  ["172.16.0.0/12", ["10.5.0.0/24"], ["10.5.0.0/24"]],
  ["172.16.0.0/12", ["172.20.0.0/24"], []],
  ["172.16.0.0/12", [], []],
  ["10.0.0.0/8,172.16.0.0/12", undefined, []],
  ["10.248.3.0/24,172.16.0.0/12", ["10.248.3.0/24"], []],
  ["0.0.0.0/0", undefined, []],
  ["172.64.0.0/13", undefined, []],
  ["192.168.1.0/24", undefined, []],
  ["redis://172.17.0.1/12", undefined, []],
  ["172.16.0.999/99", undefined, []],
])("the value %s on a network with the subnets %j lacks %j", (value, subnets, expected) => {
  const spec = { Name: "app", TaskTemplate: { ContainerSpec: { Env: [`A=${value}`] }, Networks: [{ Target: "net" }] } }
  const ranges = { pools: [pool], subnets: new Map(subnets && [["net", subnets]]) }
  expect(outdatedVariables(spec, ranges).flatMap(({ missing }) => missing)).toEqual(expected)
})

it("the first plan names such variables in one line, without their values", async () => {
  const shop = new Checkout({ workers: 0 })
  const app = { ...sleeper, environment: { TRUSTED: "password=hunter2 proxy=172.19.0.0/16" } }
  shop.save({ app, api: app }, { networks: { default: { ipam: { config: [{ subnet: "192.168.77.0/24" }] } } } })

  const first = await shop.deploys()
  expect(first).toMatch(/TRUSTED of api, TRUSTED of app: .* connects from 192\.168\.77\.0\/24\n/)
  expect(first).not.toMatch(/hunter2|172\.19/)
  expect(shop.shell("app", "hostname -i")).toContain("192.168.77.")
  expect(await shop.deploys()).not.toContain("bridge range")
})
