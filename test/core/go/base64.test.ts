import { expect, it } from "vitest"
import { base64Error } from "../../../core/go/base64.ts"

/** As encoding/base64 has it. */
it.each([
  ["YWJj", undefined],
  ["YWJjYWJ=", undefined],
  ["YWI", 0],
  ["YWJjYQ", 4],
  ["YWJjY", 4],
  ["YWJjYQ=", 7],
  ["YWJjYQ=a", 6],
  ["YWJjYQ==YQ==", 8],
  ["YWJjYW!", 6],
  ["YWJj====", 4],
  ["YWJjY===", 5],
])("%s is invalid from byte %s", (text, at) => {
  expect(base64Error(text)).toBe(at)
})
