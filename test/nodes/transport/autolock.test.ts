import { randomBytes } from "node:crypto"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import {
  box_overhead_bytes,
  newDataKey,
  newUnlockKey,
  open,
  parseUnlockKey,
  seal,
  sealingWith,
} from "../../../nodes/transport/autolock/sealing.ts"
import swarm from "./fixtures/swarm.json" with { type: "json" }

const key = new Uint8Array(randomBytes(32))

describe("A sealed box", () => {
  it("opens only with its key and context, and returns the sealed content", () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.string(), (content, context) => {
        const box = seal(key, content, context)
        expect(box.length).toBe(content.length + box_overhead_bytes)
        const opened = open(key, box, context)
        expect(opened && Buffer.compare(opened, content)).toBe(0)
        expect(open(key, box, `${context}.`)).toBeUndefined()
        expect(open(new Uint8Array(randomBytes(32)), box, context)).toBeUndefined()
      }),
    )
  })

  it("does not open when any bit of it was changed, or its end is missing", () => {
    const box = seal(key, Buffer.from("the quick brown fox"), "test")
    for (let bit = 0; bit < box.length * 8; bit++) {
      const changed = Uint8Array.from(box)
      changed[bit >> 3] = (changed[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      expect(open(key, changed, "test"), `bit ${bit}`).toBeUndefined()
    }
    for (let length = 0; length < box.length; length++)
      expect(open(key, box.subarray(0, length), "test")).toBeUndefined()
  })

  it("has another ciphertext each time", () => {
    const boxes = new Set(Array.from({ length: 100 }, () => Buffer.from(seal(key, Buffer.of(1), "")).toString("hex")))
    expect(boxes.size).toBe(100)
  })
})

describe("Unlock keys", () => {
  it("are written as Swarm writes them", () => {
    expect(parseUnlockKey(swarm.unlockKey)?.length).toBe(32)
    expect(newUnlockKey()).toMatch(/^SWMKEY-1-[A-Za-z0-9+/]{43}$/)
    expect(parseUnlockKey(newUnlockKey())?.length).toBe(32)
  })

  it("are refused if they are malformed", () => {
    for (const bad of [
      "",
      "SWMKEY-1-wrong",
      swarm.unlockKey.slice(0, -1),
      `${swarm.unlockKey}=`,
      swarm.unlockKey.toLowerCase().replace("swmkey", "SWMKEY").slice(0, -1).concat("t"),
    ]) {
      expect(parseUnlockKey(bad), bad).toBeUndefined()
    }
  })
})

it("data that a storage encrypts can be decrypted only with its data key", () => {
  const dataKey = newDataKey()
  const box = sealingWith(dataKey).seal(Buffer.from("a secret"))
  expect(Buffer.from(sealingWith(dataKey).open(box) ?? []).toString()).toBe("a secret")
  expect(sealingWith(newDataKey()).open(box)).toBeUndefined()
})
