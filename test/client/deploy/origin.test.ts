import { describe, expect, it } from "vitest"
import { originOf } from "../../../client/deploy/origin.ts"

describe("the origin of an anonymous deploy", () => {
  const { PATH } = process.env

  it("has neither the user's account nor the folder's commit", async () => {
    expect(await originOf({ PATH }, import.meta.dirname, { isAnonymous: true })).toEqual({})
  })

  it("has what the environment states", async () => {
    const env = { PATH, DRYDOCK_USER: "ann", DRYDOCK_COMMIT: "abc" }
    expect(await originOf(env, import.meta.dirname, { isAnonymous: true })).toEqual({ user: "ann", commit: "abc" })
  })
})
