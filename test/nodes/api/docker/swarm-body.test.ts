import * as Result from "effect/Result"
import { expect, test } from "vitest"
import { readAs } from "../../../../core/go/json/types.ts"
import { ClusterSpec, defaultClusterSpec } from "../../../../core/model/cluster.ts"
import { initOf, initRequest } from "../../../../nodes/api/docker/swarm-body.ts"
import { addressingOf } from "../../../../nodes/node/requests.ts"

const refusalOf = (CAConfig: unknown) => {
  const decoded = readAs(ClusterSpec, { ...defaultClusterSpec, CAConfig }, "1.47")
  return Result.isFailure(decoded) ? `${decoded.failure.status} ${decoded.failure.message}` : undefined
}

test("an external CA must use the protocol cfssl, in upper or lower case", () => {
  const URL = "https://ca.example"
  expect(refusalOf({ ExternalCAs: [{ Protocol: "CFSSL", URL }] })).toBeUndefined()
  expect(refusalOf({ ExternalCAs: [{ Protocol: "foo", URL }] })).toBe('400 invalid protocol: "foo"')
})

test("the empty CA fields that the docker CLI sends by default are accepted", () => {
  expect(refusalOf({ NodeCertExpiry: 3_600e9, ExternalCAs: null, SigningCACert: "", SigningCAKey: "" })).toBeUndefined()
})

test.each([
  ["no pools, whatever the size", "1.51", { SubnetSize: 26 }, ["10.0.0.0/8"], 24],
  ["an empty list of them", "1.51", { DefaultAddrPool: [], SubnetSize: 26 }, [], 26],
  ["pools", "1.51", { DefaultAddrPool: ["10.9.0.0/16"], SubnetSize: 26 }, ["10.9.0.0/16"], 26],
  ["a client from before there were any", "1.38", { DefaultAddrPool: ["x"], DataPathPort: 1 }, ["10.0.0.0/8"], 24],
])("a new swarm's addresses are as the request says: %s", (_, level, body, defaultAddrPool, subnetSize) => {
  const asked = Result.getOrThrow(readAs(initRequest, body, level)).value
  const addressing = Result.getOrThrow(addressingOf(initOf(asked)))
  expect(addressing).toEqual({ defaultAddrPool, subnetSize, dataPathPort: 4789 })
})
