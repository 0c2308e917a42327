import fc from "fast-check"
import { expect, test } from "vitest"
import { decode, encode, type Fields } from "../../../../../sim/docker/api/buildkit/protobuf.ts"

const Person = {
  name: [1, "string"],
  age: [2, "int"],
  isHere: [3, "bool"],
  picture: [4, "bytes"],
  friends: [5, { name: [1, "string"] }, "many"],
  notes: [6, "string", "map"],
  home: [16, { street: [1, "string"] }],
} as const satisfies Fields

test("a message is encoded in the protobuf wire format, and decoded with defaults", () => {
  const bytes = encode(Person, { name: "Ann", age: 300, home: { street: "" } })
  expect(Buffer.from(bytes).toString("hex")).toBe("0a03416e6e10ac02820100")
  expect(decode(Person, bytes)).toEqual({
    name: "Ann",
    age: 300,
    isHere: false,
    picture: new Uint8Array(),
    friends: [],
    notes: new Map(),
    home: { street: "" },
  })
})

test("messages survive a round trip, and unknown fields are skipped", () => {
  const text = fc.string({ unit: "binary" })
  const person = fc.record({
    name: text,
    age: fc.maxSafeInteger(),
    isHere: fc.boolean(),
    picture: fc.uint8Array(),
    friends: fc.array(fc.record({ name: text })),
    notes: fc.array(fc.tuple(text, text)).map((pairs) => new Map(pairs)),
    home: fc.option(fc.record({ street: text }), { nil: undefined }),
  })
  fc.assert(
    fc.property(person, (one) => {
      const bytes = encode(Person, one)
      expect(decode(Person, bytes)).toEqual(one)
      expect(decode({ age: Person.age }, bytes)).toEqual({ age: one.age })
    }),
  )
})

test("invalid bytes are refused with an Error", () => {
  expect(() => decode(Person, Buffer.from("0aff", "hex"))).toThrow()
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      try {
        decode(Person, bytes)
      } catch (error) {
        expect(error).toBeInstanceOf(Error)
      }
    }),
  )
})
