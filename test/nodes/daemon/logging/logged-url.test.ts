import { expect, test } from "vitest"
import { loggedUrl } from "../../../../nodes/daemon/logging/logged-url.ts"

test("logged URLs hide build arguments and image changes", () => {
  expect(loggedUrl("/v1.51/build?t=web&buildargs=%7B%22TOKEN%22%3A%22x%22%7D&rm=1")).toBe(
    "/v1.51/build?t=web&buildargs=...&rm=1",
  )
  expect(loggedUrl("/images/create?changes=ENV%20A%3Dx&changes=CMD%20y")).toBe("/images/create?changes=...&changes=...")
  expect(loggedUrl("/containers/json?all=1")).toBe("/containers/json?all=1")
})
