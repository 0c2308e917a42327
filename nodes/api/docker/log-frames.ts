import { toRfc3339 } from "../../../core/instant.ts"
import type { LogEntry } from "../../protocol/log-entry.ts"

/** The format of log lines in a response. */
export interface LogFormat {
  readonly timestamps: boolean
  /** Whether lines are sent without stream frames, as for a container with a terminal. */
  readonly raw: boolean
}

const number = { stdin: 0, stdout: 1, stderr: 2, systemerr: 3 } as const

/** Wraps data in Docker's stream frame. Its header has the stream's number, three zero bytes and a 32-bit length. */
export function frame(stream: keyof typeof number, data: Uint8Array): Uint8Array {
  const framed = Buffer.alloc(8 + data.length)
  framed[0] = number[stream]
  framed.writeUInt32BE(data.length, 4)
  framed.set(data, 8)
  return framed
}

/** Renders one line. `details` is the prefix from renderDetails, or undefined for none. */
export function renderEntry(entry: LogEntry, format: LogFormat, details: string | undefined): Uint8Array {
  const time = format.timestamps ? `${entry.time ?? nanoTime(entry)} ` : ""
  const line = Buffer.from(`${time}${details === undefined ? "" : `${details} `}${entry.data}`, "latin1")
  return format.raw ? line : frame(entry.stream, line)
}

/** An entry's time in RFC 3339, always with nine decimal places. */
const nanoTime = ({ at }: LogEntry): string => {
  const [date = "", fraction = ""] = toRfc3339(at).slice(0, -1).split(".")
  return `${date}.${fraction.padEnd(9, "0")}Z`
}

/** Renders a line's details as URL-encoded key=value pairs, sorted by key and separated by commas. */
export const renderDetails = (pairs: Readonly<Record<string, string>>): string =>
  Object.entries(pairs)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${encodeURIComponent(key)}=${encodeURIComponent(value)}`)
    .join(",")
