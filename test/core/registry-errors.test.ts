import { expect, it } from "vitest"
import { afterBothFailed, refusedLogin } from "../../core/registry-errors.ts"

const missing =
  "pull access denied for ngnix, repository does not exist or may require 'docker login': denied: requested access to the resource is denied"

it("does not blame the login for a repository that the registry does not know", () => {
  expect(afterBothFailed(missing, missing)).toBe(missing)
})

it("blames a login that the registry has refused", () => {
  expect(afterBothFailed("unauthorized: incorrect username or password", missing)).toContain(refusedLogin)
})
