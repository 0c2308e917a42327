import dns from "dns-packet"
import { parseAddress } from "../../../core/ip.ts"

/** Response codes (RFC 1035, 4.1.1). */
export const responseCode = {
  ok: 0,
  formatError: 1,
  serverFailure: 2,
  nameError: 3,
  notImplemented: 4,
  refused: 5,
} as const
export type ResponseCode = (typeof responseCode)[keyof typeof responseCode]

export interface Query {
  readonly id: number
  /** The name, without a trailing dot. */
  readonly name: string
  /** "A", "AAAA", "PTR" and so on. */
  readonly type: string
  /** The question's original bytes. Clients compare them, including their case. */
  readonly question: Buffer
  readonly isRecursionDesired: boolean
  /** The client's largest datagram, if it sent one (RFC 6891). */
  readonly datagram_bytes_max?: number
}

/** One DNS record of a name. */
export interface ResourceRecord {
  readonly type: "A" | "AAAA" | "PTR"
  /** An address or a name. */
  readonly data: string
}

export interface Answer {
  readonly code: ResponseCode
  readonly records: ReadonlyArray<ResourceRecord>
}

const header_bytes = 12
const isResponse = 0x8000
const isAuthoritative = 0x0400
const isTruncated = 0x0200
const isRecursionDesired = 0x0100
const isRecursionAvailable = 0x0080
const opcode = 0x7800

/** The datagram size that every client accepts (RFC 1035, 4.2.1). */
const datagram_bytes_min = 512
/** The largest datagram that name servers usually send. */
const datagram_bytes_max = 4096
/** The largest message over TCP, whose length field has two bytes (RFC 1035, 4.2.2). */
export const message_bytes_max = 65_535

/** The TTL of answers, which is the same as in Docker's embedded DNS server. */
const ttl_s = 600

/** Parses a query. Returns a response code if it is malformed or unsupported, and undefined if it needs no response. */
export function readQuery(message: Buffer): Query | ResponseCode | undefined {
  if (message.length < header_bytes) return undefined
  const flags = message.readUInt16BE(2)
  if (flags & isResponse) return undefined
  if (flags & opcode) return responseCode.notImplemented
  try {
    const { id = 0, questions: [first, ...others] = [], additionals = [] } = dns.decode(message)
    if (first === undefined || others.length > 0) return responseCode.formatError
    const size = additionals.find((record) => record.type === "OPT")?.udpPayloadSize
    return {
      id,
      name: first.name === "." ? "" : first.name,
      type: first.type,
      question: message.subarray(header_bytes, endOfQuestion(message)),
      isRecursionDesired: (flags & isRecursionDesired) !== 0,
      ...(size !== undefined && { datagram_bytes_max: size }),
    }
  } catch {
    // The decoder's errors cannot be told apart, so none is reported here. The client gets an error code.
    return responseCode.formatError
  }
}

/** The offset at which the question ends: after its name, and two bytes each for type and class. */
function endOfQuestion(message: Buffer): number {
  let at = header_bytes
  for (let length = message.readUInt8(at); length !== 0; length = message.readUInt8(at)) {
    // A pointer ends a name (RFC 1035, 4.1.4). There is nothing before the first one to point at.
    if (length > 63) throw new Error("the question's name is compressed")
    at += length + 1
  }
  return at + 5
}

/** How long the answer to a query may be. */
export const answerLength_max = (query: Query, isStream: boolean): number =>
  isStream
    ? message_bytes_max
    : Math.min(datagram_bytes_max, Math.max(datagram_bytes_min, query.datagram_bytes_max ?? 0))

/** Encodes an answer. If the records do not fit, it is marked as truncated, and the client retries over TCP. */
export function writeAnswer(query: Query, { code, records }: Answer, bytes_max: number): Buffer {
  const edns = query.datagram_bytes_max === undefined ? Buffer.alloc(0) : ednsRecord
  const written: Array<Buffer> = []
  let room = bytes_max - header_bytes - query.question.length - edns.length
  for (const record of records) {
    const one = writeRecord(record)
    room -= one.length
    if (room < 0) break
    written.push(one)
  }
  const flags =
    (query.isRecursionDesired ? isRecursionDesired : 0) | (written.length < records.length ? isTruncated : 0) | code
  // After an NXDOMAIN without authority, a resolver may ask its next server, which is outside the cluster.
  const authority = code === responseCode.nameError ? isAuthoritative : 0
  const counts = [1, written.length, 0, edns.length > 0 ? 1 : 0]
  return Buffer.concat([writeHeader(query.id, flags | authority, counts), query.question, ...written, edns])
}

/** Encodes the answer to a query that could not be parsed. */
export const writeFailure = (message: Buffer, code: ResponseCode): Buffer =>
  writeHeader(message.readUInt16BE(0), (message.readUInt16BE(2) & (opcode | isRecursionDesired)) | code, [0, 0, 0, 0])

function writeHeader(id: number, flags: number, counts: ReadonlyArray<number>): Buffer {
  const header = Buffer.alloc(header_bytes)
  for (const [i, value] of [id, isResponse | isRecursionAvailable | flags, ...counts].entries())
    header.writeUInt16BE(value, 2 * i)
  return header
}

const typeNumbers = { A: 1, PTR: 12, AAAA: 28 } as const

function writeRecord({ type, data }: ResourceRecord): Buffer {
  const content = type === "PTR" ? writeName(data) : Buffer.from(parseAddress(data)?.toByteArray() ?? [])
  const record = Buffer.alloc(12)
  // A pointer to the question's name, which follows the header.
  record.writeUInt16BE(0xc000 | header_bytes, 0)
  record.writeUInt16BE(typeNumbers[type], 2)
  record.writeUInt16BE(1, 4)
  record.writeUInt32BE(ttl_s, 6)
  record.writeUInt16BE(content.length, 10)
  return Buffer.concat([record, content])
}

function writeName(name: string): Buffer {
  const labels = name.split(".").map((label) => Buffer.from(label).subarray(0, 63))
  return Buffer.concat([...labels.flatMap((label) => [Buffer.of(label.length), label]), Buffer.of(0)])
}

/** The EDNS record, with this server's largest datagram. */
const ednsRecord = Buffer.from([0, 0, 41, datagram_bytes_max >> 8, datagram_bytes_max & 255, 0, 0, 0, 0, 0, 0])
