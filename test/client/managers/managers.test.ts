import { expect, it } from "vitest"
import { Managers } from "../../../client/managers/managers.ts"

it("a search ends, and keeps its host, if no client can be made for any address", async () => {
  const connect = (host: string): never => {
    throw new Error(`invalid address ${host}`)
  }
  const managers = new Managers({ hosts: ["tcp://a.invalid", "tcp://b.invalid"], connect })
  await managers.search()
  expect(managers.host).toBe("tcp://a.invalid")
})
