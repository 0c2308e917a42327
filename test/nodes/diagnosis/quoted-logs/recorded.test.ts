// fixtures/printed.json has what Python 3.11, PHP 8.5, Go and bash printed for one value. Some of the texts in base64
// have a user's name or other bytes before the value.
import { expect, it } from "vitest"
import recorded from "./fixtures/printed.json" with { type: "json" }
import { quote } from "./quote.ts"

/** The mask, and what the programs put around a value. */
const hidden = /^(b?['"]*|%22|app:|\+ : ')\*\*\*(['"]*|%22)$/

it.each(Object.entries(recorded.printed))("a secret or variable is hidden in the output of %s", (_, printed) => {
  expect(quote(printed, { secret: `${recorded.value}\n` })).toMatch(hidden)
  expect(quote(printed, { variable: `DB_PASSWORD=${recorded.value}` })).toMatch(hidden)
})
