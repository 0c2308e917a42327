import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { NotSimulated, refuse, warn } from "./refusal.ts"
import { fail, optionOf } from "./tool.ts"

const days = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ")
const months = "January February March April May June July August September October November December".split(" ")
const day_ms = 86_400_000

/** Conversions that are short for other formats. */
const composites: Readonly<Record<string, string>> = {
  F: "%Y-%m-%d",
  T: "%H:%M:%S",
  R: "%H:%M",
  D: "%m/%d/%y",
  c: "%a %b %e %H:%M:%S %Y",
  e: "%_d",
  Z: "UTC",
  z: "+0000",
  ":z": "+00:00",
  n: "\n",
  t: "\t",
}

const dayOfYear = (date: Date): number => Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0)) / day_ms) + 1

/** strftime for UTC. Errors: NotSimulated. */
export function formatTime(format: string, time: number): string {
  const date = new Date(time)
  const two = (value: number): string => String(value).padStart(2, "0")
  // An ISO week belongs to the year of its Thursday.
  const thursday = new Date(time + (4 - (date.getUTCDay() || 7)) * day_ms)
  const parts: Readonly<Record<string, string | number | undefined>> = {
    Y: date.getUTCFullYear(),
    y: two(date.getUTCFullYear() % 100),
    G: thursday.getUTCFullYear(),
    V: two(Math.ceil(dayOfYear(thursday) / 7)),
    m: two(date.getUTCMonth() + 1),
    d: two(date.getUTCDate()),
    H: two(date.getUTCHours()),
    I: two(date.getUTCHours() % 12 || 12),
    p: date.getUTCHours() < 12 ? "AM" : "PM",
    M: two(date.getUTCMinutes()),
    S: two(date.getUTCSeconds()),
    N: `${String(date.getUTCMilliseconds()).padStart(3, "0")}000000`,
    s: Math.floor(time / 1_000),
    A: days[date.getUTCDay()],
    a: days[date.getUTCDay()]?.slice(0, 3),
    B: months[date.getUTCMonth()],
    b: months[date.getUTCMonth()]?.slice(0, 3),
    j: String(dayOfYear(date)).padStart(3, "0"),
    u: date.getUTCDay() || 7,
    w: date.getUTCDay(),
    "%": "%",
  }
  return format.replace(/%([-_]|\d(?=N))?(:?.)/g, (whole, flag = "", letter: string) => {
    const composite = composites[letter]
    const text = composite ? formatTime(composite, time) : parts[letter]?.toString()
    if (text === undefined) throw new NotSimulated(`the format ${whole}`)
    if (flag === "-" || flag === "_")
      return text.replace(/^[0 ]+(?=.)/, (zeros) => (flag === "-" ? "" : " ".repeat(zeros.length)))
    return text.slice(0, Number(flag) || undefined)
  })
}

const units_s: Readonly<Record<string, number>> = { sec: 1, min: 60, hou: 3_600, day: 86_400, wee: 604_800 }
const instant = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?: ?(?:Z|UTC|([-+]\d\d):?(\d\d)))?)?/
const distance = /([-+]?\d+) ?(sec(?:ond)?|min(?:ute)?|hour|day|week|month|year)s?( ago)?/g

/** Seconds after "@", or an ISO date, or now, with distances: "+1 day", "2 hours ago". NaN: no such date. Errors: NotSimulated. */
export function timeOf(text: string, now: number): number {
  if (text.startsWith("@")) return Number(text.slice(1)) * 1_000
  const [start = "", year, month, day, clock = "00:00", hours = "+00", minutes = "00"] = instant.exec(text) ?? []
  const date = new Date(year ? `${year}-${month}-${day}T${clock}${hours}:${minutes}` : now)
  if (year && new Date(`${year}-${month}-${day}`).getUTCDate() !== Number(day)) return Number.NaN
  const rest = text.slice(start.length).replace("yesterday", "-1 day").replace("tomorrow", "1 day")
  // After a time of day, GNU's date takes a signed number for a time zone.
  const isZone = /:\d\d$/.test(start) && /^ ?[-+]/.test(rest)
  if (isZone || !/^\s*(now|today)?\s*$/.test(rest.replace(distance, ""))) throw new NotSimulated(`the date '${text}'`)
  for (const [, number, unit = "", ago] of rest.matchAll(distance)) {
    const count = ago ? -Number(number) : Number(number)
    if (unit === "month" || unit === "year") date.setUTCMonth(date.getUTCMonth() + count * (unit === "year" ? 12 : 1))
    else date.setTime(date.getTime() + count * 1_000 * (units_s[unit.slice(0, 3)] ?? 0))
  }
  return date.getTime()
}

/** By an option and the first letter of its precision. */
const standardFormats: Readonly<Record<string, string>> = {
  Id: "%F",
  Is: "%FT%T%:z",
  "rfc-3339d": "%F",
  "rfc-3339s": "%F %T%:z",
  "rfc-3339n": "%F %T.%N%:z",
  Rd: "%a, %d %b %Y %T %z",
}

export function* date(process: Process, line: CommandLine): Run<number> {
  const { options, operands } = line
  if (options.has("s") || /^[^+]/.test(operands[0] ?? ""))
    return yield* fail(process, "date: can't set date: Operation not permitted")
  const given = optionOf(line, "d")
  const model = options.get("r")
  const time = model ? process.files.get(process.path(model)).time : timeOf(given ?? "now", process.kernel.wallClock)
  if (Number.isNaN(time)) return yield* fail(process, `date: invalid date '${given}'`)
  const [standard] = [...options].flatMap(([name, value]) => standardFormats[name + (value[0] ?? "d")] ?? [])
  if (options.has("I") && !standard) throw new NotSimulated(`the precision ${options.get("I")}`)
  const format = operands[0]?.slice(1) ?? standard ?? "%a %b %e %T %Z %Y"
  const link = process.files.find("/etc/localtime", false)
  const zone = process.env.get("TZ") ?? (link?.type === "symlink" ? link.target.replace(/.*zoneinfo\//, "") : "")
  const needsZone = !options.has("u") && (!/^%s(\.?%\d?N)?$/.test(format) || instant.test(given ?? ""))
  // For a time stamp in a log, UTC with a warning is better than no answer.
  const report = given === undefined ? warn : refuse
  if (needsZone && !/^(Etc\/)?(UTC|GMT)?0?$/.test(zone)) report(process, `the time zone ${zone}; only UTC is`)
  yield* process.write(`${formatTime(format, time)}\n`)
  return 0
}
