import { describe, expect, it } from "vitest"
import { createExternals } from "../../../sim/assumptions/externals.ts"
import { deploySpecs, readStack, StackError } from "../../../sim/cluster/stack.ts"
import { Cluster } from "../../../sim/index.ts"

const text = `
services:
  web:
    image: nginx
    networks: [proxy, own, machine]
    secrets: [pw, {source: mine}]
    configs: [conf]
networks: {own: {}, proxy: {external: true}, machine: {external: true, name: host}}
secrets: {pw: {external: true, name: real_pw}, mine: {external: true}}
configs: {conf: {external: true}}
`

describe("what a stack calls external", () => {
  const { specs } = readStack({ text }, "shop")

  it("is refused if it does not exist", () => {
    const cluster = new Cluster({ seed: "externals", managers: 1, workers: 0 })
    expect(() => deploySpecs(specs, (request) => cluster.request(request))).toThrow(StackError)
  })

  it("is made once, and then the stack runs", () => {
    const cluster = new Cluster({ seed: "externals", managers: 1, workers: 0 })
    const ask = cluster.request.bind(cluster)
    expect(createExternals(specs, ask).map(({ kind, name }) => `${kind} ${name}`)).toEqual([
      "network proxy",
      "secret mine",
      "secret real_pw",
      "config conf",
    ])
    deploySpecs(specs, ask)
    cluster.converge()
    expect(cluster.running("shop_web")).toHaveLength(1)
  })
})
