import { expect, it } from "vitest"
import { queryOf } from "../../core/url-query.ts"

it.each([
  ["/configs", ""],
  ["/configs?a=1", "a=1"],
  ["/configs?label=/find?q&b=2", "label=/find?q&b=2"],
])("the query of %s is '%s'", (target, query) => {
  expect(queryOf(target)).toBe(query)
})
