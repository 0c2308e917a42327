import fc from "fast-check"
import { expect, test } from "vitest"
import { ClientLimits } from "../../../../nodes/network/names/client-limits.ts"

test("each client gets its share whatever the others have open, and none exceeds the limits", () => {
  const limits = { client_max: 8, total_max: 12, share: 2 }
  const step = fc.record({ client: fc.constantFrom("a", "b", "c", "d"), opens: fc.boolean() })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const clients = new ClientLimits(limits)
      const open = new Map<string, number>()
      for (const { client, opens } of steps) {
        const own = open.get(client) ?? 0
        const total = [...open.values()].reduce((sum, one) => sum + one, 0)
        if (opens) {
          const isAllowed = own < limits.share || (own < limits.client_max && total < limits.total_max)
          expect(clients.open(client)).toBe(isAllowed)
          if (isAllowed) open.set(client, own + 1)
        } else {
          // One that has nothing open changes nothing.
          clients.close(client)
          open.set(client, Math.max(0, own - 1))
        }
      }
    }),
  )
})
