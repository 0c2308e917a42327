import { expect, it, vi } from "vitest"
import { Random } from "../../../core/random.ts"
import { undetectedDamage } from "../../../sim/disk/damage.ts"
import { storedState } from "../stored-state.ts"

vi.mock("../../../raft/codec/checksum.ts", () => ({ xxh32: () => 0, checksum: () => 0 }))

it("the damage check finds an undetected flipped bit if checksums are ignored", () => {
  const random = new Random(1)
  const found = Array.from({ length: 100 }, () => {
    try {
      return undetectedDamage(storedState(), "flipped bit", random)
    } catch {
      // Damaged beyond reading.
      return undefined
    }
  })
  expect(found.find((what) => what !== undefined)).toContain("is read as if nothing had been")
})
