import dns from "dns-packet"
import fc from "fast-check"
import { expect, test } from "vitest"
import {
  answerLength_max,
  type Query,
  type ResourceRecord,
  readQuery,
  responseCode,
  writeAnswer,
  writeFailure,
} from "../../../../nodes/network/names/message.ts"

const label = fc.stringMatching(/^[a-zA-Z0-9_-]{1,20}$/)
const hostName = fc.array(label, { minLength: 1, maxLength: 5 }).map((labels) => labels.join("."))
const part = fc.nat(255)
const ipv4 = fc.tuple(part, part, part, part).map((parts) => parts.join("."))
const udpPayloadSize = fc.option(fc.integer({ min: 1, max: 65_535 }), { nil: undefined })

const question = (name: string, type: "A" | "AAAA" | "PTR", size?: number): Buffer =>
  dns.encode({
    type: "query",
    id: 77,
    flags: dns.RECURSION_DESIRED,
    questions: [{ name, type }],
    additionals:
      size === undefined
        ? []
        : [
            {
              type: "OPT",
              name: ".",
              udpPayloadSize: size,
              extendedRcode: 0,
              ednsVersion: 0,
              flags: 0,
              flag_do: false,
              options: [],
            },
          ],
  })

const read = (message: Buffer): Query => {
  const query = readQuery(message)
  return typeof query === "object" ? query : expect.unreachable(`it was read as ${query}`)
}

const addresses = (count: number): ReadonlyArray<ResourceRecord> =>
  Array.from({ length: count }, (_, i) => ({ type: "A", data: `10.0.${i >> 8}.${i & 255}` }))

test("a query is read as it was written", () => {
  fc.assert(
    fc.property(hostName, fc.constantFrom("A", "AAAA", "PTR"), udpPayloadSize, (name, type, size) => {
      const query = read(question(name, type, size))
      expect(query).toMatchObject({ id: 77, name, type, isRecursionDesired: true })
      expect(query.datagram_bytes_max).toBe(size)
    }),
  )
})

test("an answer has the question and as many records as it has room for, and says when some are missing", () => {
  fc.assert(
    fc.property(hostName, udpPayloadSize, fc.array(ipv4, { maxLength: 400 }), (name, size, list) => {
      const query = read(question(name, "A", size))
      const records = list.map((data): ResourceRecord => ({ type: "A", data }))
      const length_max = answerLength_max(query, false)
      const written = writeAnswer(query, { code: responseCode.ok, records }, length_max)
      expect(written.length).toBeLessThanOrEqual(length_max)
      const { id, questions, answers = [], flag_tc, additionals } = dns.decode(written)
      expect({ id, questions }).toEqual({ id: 77, questions: [{ name, type: "A", class: "IN" }] })
      expect(answers.map((answer) => "data" in answer && answer.data)).toEqual(list.slice(0, answers.length))
      expect(answers.every((answer) => answer.name === name)).toBe(true)
      expect(flag_tc).toBe(answers.length < list.length)
      // Who does not know EDNS gets none.
      expect(additionals).toHaveLength(size === undefined ? 0 : 1)
      // One more would have had no room.
      if (flag_tc) expect(written.length + 16).toBeGreaterThan(length_max)
    }),
  )
})

test("a TCP client gets all records, however many tasks a service has", () => {
  const query = read(question(`tasks.${"long-name-".repeat(5)}`, "A", 1232))
  const all = { code: responseCode.ok, records: addresses(4_000) }
  const { answers, flag_tc } = dns.decode(writeAnswer(query, all, answerLength_max(query, true)))
  expect({ count: answers?.length, flag_tc }).toEqual({ count: 4_000, flag_tc: false })
})

test("a datagram respects the client's limit: 512 bytes by default, and 4096 at most", () => {
  const length = (size?: number) => answerLength_max(read(question("web", "A", size)), false)
  expect([undefined, 1, 512, 1232, 4096, 65_535].map(length)).toEqual([512, 512, 512, 1232, 4096, 4096])
})

test("AAAA and PTR records are encoded so that another DNS library reads them", () => {
  const records: ReadonlyArray<ResourceRecord> = [
    { type: "AAAA", data: "fd00::7" },
    { type: "PTR", data: "shop_web.1.abc.front" },
  ]
  const answer = writeAnswer(read(question("x", "A")), { code: responseCode.ok, records }, 512)
  expect(dns.decode(answer).answers?.map((one) => "data" in one && one.data)).toEqual(records.map(({ data }) => data))
})

test("whatever arrives, reading it never fails", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => {
      const message = Buffer.from(bytes)
      const query = readQuery(message)
      if (typeof query === "number") expect(dns.decode(writeFailure(message, query)).flag_qr).toBe(true)
    }),
  )
})

test("a message that is not a query is ignored, and an unsupported query gets an error code", () => {
  const asked = question("web", "A")
  const changed = (change: (copy: Buffer) => void): Buffer => {
    const copy = Buffer.from(asked)
    change(copy)
    return copy
  }
  expect(readQuery(Buffer.alloc(3))).toBeUndefined()
  expect(readQuery(changed((copy) => copy.writeUInt16BE(0x8100, 2)))).toBeUndefined()
  // NOTIFY (RFC 1996).
  expect(readQuery(changed((copy) => copy.writeUInt16BE(0x2000, 2)))).toBe(responseCode.notImplemented)
  expect(readQuery(changed((copy) => copy.writeUInt16BE(0, 4)))).toBe(responseCode.formatError)
  expect(readQuery(asked.subarray(0, 14))).toBe(responseCode.formatError)
})
