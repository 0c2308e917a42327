import fc from "fast-check"
import { expect, test } from "vitest"
import { encodeAuth, paddedAuth } from "../../core/registry-auth.ts"
import { decodeAuth } from "../cli/helper.ts"

test("engines can read passwords of any length and content", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary", maxLength: 40 }), (password) => {
      expect(decodeAuth(encodeAuth({ username: "ann", password }))).toEqual({ username: "ann", password })
    }),
    { seed: 1 },
  )
})

test("a header in another variant of base64 is converted to the one that engines read", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary", maxLength: 40 }), (password) => {
      const text = Buffer.from(JSON.stringify({ password }))
      const header = encodeAuth({ password })
      for (const way of ["base64", "base64url"] as const) expect(paddedAuth(text.toString(way))).toBe(header)
      expect(paddedAuth(header)).toBe(header)
    }),
    { seed: 1 },
  )
})
