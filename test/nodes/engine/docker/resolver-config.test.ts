import { expect, test } from "vitest"
import { resolverConfig } from "../../../../nodes/engine/docker/resolver-config.ts"

const on = (count: number, ...hostOptions: ReadonlyArray<string>) =>
  Array.from({ length: count }, (_, i) => ({ server: `10.0.${i + 1}.1`, hostOptions }))

test("a container queries the name servers of at most three cluster networks before its own", () => {
  expect(resolverConfig(on(1), {})).toEqual({ Dns: ["10.0.1.1"] })
  expect(resolverConfig(on(5), { Dns: ["9.9.9.9"] }).Dns).toEqual(["10.0.1.1", "10.0.2.1", "10.0.3.1", "9.9.9.9"])
  expect(resolverConfig([], { Dns: ["9.9.9.9"] })).toEqual({ Dns: ["9.9.9.9"] })
})

test("no option keeps the engine from passing on names without a dot", () => {
  const options = (...asked: ReadonlyArray<string>) => resolverConfig(on(1), { DnsOptions: asked }).DnsOptions
  expect(options("ndots:2", "rotate")).toEqual(["rotate"])
  expect(options("ndots:0")).toEqual(["attempts:2"])
  expect(options("rotate")).toEqual(["rotate"])
  expect(resolverConfig(on(1, "ndots:5", "timeout:1"), {}).DnsOptions).toEqual(["timeout:1"])
  // The host's options hold by themselves.
  expect(resolverConfig(on(1, "timeout:1"), {}).DnsOptions).toBeUndefined()
})
