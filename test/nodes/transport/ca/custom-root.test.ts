import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { customRoot } from "../../../../nodes/transport/ca/custom-root.ts"
import { makeOwnRoot } from "../own-root.ts"

const first = await makeOwnRoot("P-256", "first")
const second = await makeOwnRoot("P-256", "second")
const leaf = await makeOwnRoot("P-256", "leaf", { ca: false })
const broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

describe("a root certificate of one's own", () => {
  it("is not set if there is no key and SigningCACert holds no certificate", () => {
    expect(customRoot({})).toEqual(Result.succeed(undefined))
    expect(customRoot({ SigningCACert: "x", SigningCAKey: "" })).toEqual(Result.succeed(undefined))
  })

  it("may be one whose key only an external authority has", () => {
    const { CACert } = first
    const ExternalCAs = [{ Protocol: "cfssl" as const, URL: "https://ca/", CACert }]
    expect(customRoot({ SigningCACert: CACert, ExternalCAs })).toEqual(Result.succeed({ CACert, CAKey: "" }))
  })

  it.each([
    ["", first.CAKey, "if a signing CA key is provided, the signing CA cert must also be provided"],
    [first.CACert + second.CACert, first.CAKey, "the desired CA certificate cannot contain multiple certificates"],
    [first.CACert, "", /^there must be at least one valid, reachable external CA corresponding to the desired/],
    [first.CACert, "x", /^malformed private key/],
    [first.CACert, second.CAKey, "certificate key mismatch"],
    [broken, first.CAKey, /^invalid root certificates/],
    [leaf.CACert, leaf.CAKey, "unable to generate a cross-signed certificate for root rotation"],
  ])("is refused with Swarm's error message when it cannot be used (%#)", (SigningCACert, SigningCAKey, words) => {
    const refused = Result.getOrThrow(Result.flip(customRoot({ SigningCACert, SigningCAKey })))
    const [, said] = /^rpc error: code = \w+ desc = (.*)$/.exec(refused.message) ?? []
    if (typeof words === "string") expect(said).toBe(words)
    else expect(said).toMatch(words)
  })
})
