import type { CommandLine } from "../../machine/engine/options.ts"
import type { Process, Run } from "../../machine/kernel/process.ts"
import { complain, fail } from "./tool.ts"

const days = "Sun Mon Tue Wed Thu Fri Sat".split(" ")

const months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ")

/** strftime for UTC. */
export function formatTime(format: string, time: number): string {
  const date = new Date(time)
  const two = (value: number): string => String(value).padStart(2, "0")
  const [year, month, day] = [date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate()]
  const parts: Readonly<Record<string, () => string>> = {
    Y: () => String(year),
    y: () => two(year % 100),
    m: () => two(month + 1),
    d: () => two(day),
    e: () => String(day).padStart(2),
    H: () => two(date.getUTCHours()),
    I: () => two(date.getUTCHours() % 12 || 12),
    p: () => (date.getUTCHours() < 12 ? "AM" : "PM"),
    M: () => two(date.getUTCMinutes()),
    S: () => two(date.getUTCSeconds()),
    N: () => `${String(date.getUTCMilliseconds()).padStart(3, "0")}000000`,
    s: () => String(Math.floor(time / 1_000)),
    a: () => days[date.getUTCDay()] ?? "",
    b: () => months[month] ?? "",
    j: () => String(Math.floor((time - Date.UTC(year, 0)) / 86_400_000) + 1).padStart(3, "0"),
    u: () => String(date.getUTCDay() || 7),
    w: () => String(date.getUTCDay()),
    Z: () => "UTC",
    z: () => "+0000",
    F: () => formatTime("%Y-%m-%d", time),
    T: () => formatTime("%H:%M:%S", time),
    R: () => formatTime("%H:%M", time),
    D: () => formatTime("%m/%d/%y", time),
    c: () => formatTime("%a %b %e %H:%M:%S %Y", time),
    n: () => "\n",
    t: () => "\t",
    "%": () => "%",
  }
  return format.replace(
    /%(?:-|(\d)(?=N))?([a-zA-Z%])/g,
    (all, digits: string | undefined, letter: string) =>
      parts[letter]?.()
        .slice(0, Number(digits) || undefined)
        .replace(all.startsWith("%-") ? /^0(?=.)/ : /(?!)/, "") ?? all,
  )
}

const units_s: Readonly<Record<string, number>> = { second: 1, minute: 60, hour: 3_600, day: 86_400, week: 604_800 }

/** An instant, seconds after "@", or a distance from now: "+1 day", "2 hours ago". */
export function timeOf(text: string, now: number): number {
  if (text.startsWith("@")) return Number(text.slice(1)) * 1_000
  const distance = { now: "0 day", today: "0 day", yesterday: "-1 day", tomorrow: "1 day" }[text] ?? text
  const [, count, unit = "", ago] = /^([-+]?\d+) ?(second|minute|hour|day|week)s?( ago)?$/.exec(distance) ?? []
  if (count === undefined) return Date.parse(`${text.replace(" ", "T").replace(/Z$/, "")}Z`)
  return now + Number(count) * (units_s[unit] ?? 0) * (ago ? -1_000 : 1_000)
}

const rfc3339: ReadonlyMap<string, string> = new Map(
  Object.entries({ date: "%F", seconds: "%F %T+00:00", ns: "%F %T.%N+00:00" }),
)

export function* date(process: Process, { options, operands }: CommandLine): Run<number> {
  const iso = process.argv.find((word) => /^(-u?I|--iso-8601)/.test(word))
  if (iso === undefined && (options.has("s") || options.has("set")))
    return yield* fail(process, "date: can't set date: Operation not permitted")
  // The word after -I is no list of options.
  const given =
    iso?.startsWith("--") === false && options.get("d") === "s" ? undefined : (options.get("d") ?? options.get("date"))
  const model = options.get("r")
  const time = model ? process.files.get(process.path(model)).time : timeOf(given ?? "now", process.kernel.now)
  if (Number.isNaN(time)) {
    yield* complain(process, `invalid date '${given}'`)
    return 1
  }
  const plain = options.has("R")
    ? "%a, %d %b %Y %H:%M:%S +0000"
    : iso
      ? /(I|=)s/.test(iso)
        ? "%FT%T+00:00"
        : "%F"
      : "%a %b %e %H:%M:%S UTC %Y"
  yield* process.write(
    `${formatTime(operands[0]?.replace(/^\+/, "") ?? rfc3339.get(options.get("rfc-3339") ?? "") ?? plain, time)}\n`,
  )
  return 0
}
