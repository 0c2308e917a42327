import { expect, it } from "vitest"
import { main, mustBeBuilt } from "../support/processes.ts"
import { missing } from "./offered.ts"
import { isListedAsRemoved, previous } from "./previous.ts"
import { reportFields } from "./reports.ts"

it("every field of the previous release's JSON reports keeps its type, unless the changelog lists it as removed", async () => {
  mustBeBuilt()
  const today = await reportFields(main)
  const nameOf = (field: string): string => /(\w+)(\[\])*: \w+$/.exec(field)?.[1] ?? field
  expect(missing(previous("reports", today), today).filter((field) => !isListedAsRemoved(nameOf(field)))).toEqual([])
})
