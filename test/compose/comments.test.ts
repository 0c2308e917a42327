import * as Result from "effect/Result"
import fc from "fast-check"
import { expect, it } from "vitest"
import { parseDocuments } from "../../compose/parse.ts"
import { commentedFile } from "./commented.ts"
import { plainDataOf } from "./helper.ts"

it.each(["swarm", "spec"] as const)("comments and blank lines change no value in the dialect %s", (dialect) => {
  const read = (text: string): unknown =>
    plainDataOf(Result.getOrThrow(parseDocuments({ path: "-", text }, dialect))[0]?.root)
  fc.assert(
    fc.property(commentedFile, ({ plain, commented }) => {
      expect(read(commented)).toEqual(read(plain))
    }),
    { numRuns: 500 },
  )
})
