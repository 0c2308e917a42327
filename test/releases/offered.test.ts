import { describe, expect, it } from "vitest"
import { missing, offered } from "./offered.ts"
import { isListedAsRemoved, previous } from "./previous.ts"

const today = await offered()
const then = previous("offered", today)

describe("what the previous release offered is there today, unless the changelog lists it as removed:", () => {
  it("every export of the libraries, with its members", () => {
    const unlisted = missing(then.library, today.library).filter((gone) => !isListedAsRemoved(gone.replace(/.* /, "")))
    expect(unlisted).toEqual([])
  })

  it("every command, with its options", () => {
    const gone = missing(then.commands, today.commands)
    expect(gone.filter((command) => !isListedAsRemoved(command.replace(":", "")))).toEqual([])
  })

  it("every route of the API", () => {
    expect(then.routes.filter((route) => !today.routes.includes(route) && !isListedAsRemoved(route))).toEqual([])
  })
})
