import { expect, it } from "vitest"
import type { Connection } from "../../../../nodes/transport/links/dialer.ts"
import { LinkTable } from "../../../../nodes/transport/links/link-table.ts"
import { clusterId } from "../authority.ts"
import { Recorder } from "../recorder.ts"

it("aborts a pending dial and dials again when the certificate is renewed", () => {
  const dials: Array<AbortSignal> = []
  const dialer = {
    dial: (_: string, __: string, signal: AbortSignal) => {
      dials.push(signal)
      return new Promise<Connection>(() => {})
    },
  }
  const self = { id: "m1", role: "manager", clusterId } as const
  const links = new LinkTable({ self: () => self, dialer, handlers: new Recorder(), removed: () => false })
  links.setAddress("m2", "10.0.0.2:2377")
  links.send("m2", { kind: "join", member: 1, addr: "10.0.0.1:2377" })
  links.reconnectAll()
  expect(dials.map(({ aborted }) => aborted)).toEqual([true, false])
  links.close()
})
