import fc from "fast-check"
import { expect, it } from "vitest"
import type { Identity } from "../../../nodes/node/identity.ts"
import { NodeStorage } from "../../../nodes/node/node-storage.ts"
import { identity } from "./identity.ts"

const { raftId: _, ...withoutMember } = identity

/** Each is a step of the disk, or a new certificate. */
const steps = fc.array(fc.constantFrom("disk", "disk", "renewed", "promoted", "demoted"), { maxLength: 20 })

it("a slow disk ends up with the latest certificate, and never pairs one Raft member's identity with another's log", () => {
  const property = fc.property(steps, (steps) => {
    const pending: Array<() => void> = []
    const disk = { identity, logOf: identity.raftId }
    const save = (next: Identity, _key: unknown, durable: () => void): void => {
      pending.push(() => {
        disk.identity = next
        if (next.raftId !== undefined) expect(disk.logOf ?? next.raftId).toBe(next.raftId)
        durable()
      })
    }
    const wipe = (): void => {
      pending.push(() => {
        expect(disk.identity.raftId).toBeUndefined()
        disk.logOf = undefined
      })
    }
    const unused = () => expect.unreachable()
    const member = { wipe, whenIdle: (done: () => void) => pending.push(done), load: unused, save: unused }
    const storage = new NodeStorage(
      { member, identity: { save, load: unused, unlock: unused, wipe: unused } },
      () => {},
    )
    storage.identity = identity

    let latest = identity
    let started = identity
    for (const [at, step] of steps.entries()) {
      if (step === "disk") {
        pending.shift()?.()
        continue
      }
      if (step === "promoted") latest = { ...identity, raftId: at + 2 }
      if (step === "demoted") latest = { ...withoutMember, role: "worker" }
      const next = { ...latest, certificate: { ...latest.certificate, issuedAt: at } }
      latest = next
      storage.saveRenewed(next, () => {
        started = next
        disk.logOf ??= next.raftId
      })
    }
    while (pending.length > 0) pending.shift()?.()

    expect(disk).toEqual({ identity: latest, logOf: latest.raftId })
    expect(started).toBe(latest)
  })
  fc.assert(property)
})
