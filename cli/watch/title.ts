import type { Instant, Millis } from "../../core/instant.ts"
import type { ClusterView } from "./cluster-view.ts"
import type { Glyphs } from "./glyphs.ts"
import type { ClusterHealth } from "./health.ts"
import { clip, type Line, lineWidth, type Style, sized, span } from "./text.ts"

/** The date of an instant. An invalid one is shown as the epoch. */
const dateAt = (at: Instant): Date => new Date(Math.abs(at) < 2.5e14 ? at : 0)

/** The local date and time: "2026-03-01T12:03:27". */
function localTime(at: Instant): string {
  const date = dateAt(at)
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(-24, -5)
}

/** The local time of day, as `drydock why` prints it: 12:03:27. */
export const clock = (at: Instant): string => localTime(at).slice(11)

/** The name of the local time zone, such as "UTC", "UTC+2" or "UTC-3:30". */
export function zoneName(at: Instant): string {
  const ahead = -dateAt(at).getTimezoneOffset()
  if (ahead === 0) return "UTC"
  const minutes = Math.abs(ahead) % 60
  const fraction = minutes === 0 ? "" : `:${String(minutes).padStart(2, "0")}`
  return `UTC${ahead < 0 ? "-" : "+"}${Math.floor(Math.abs(ahead) / 60)}${fraction}`
}

/** Formats a duration: 47s, 3m27s, 2h05m, 3d04h. */
export function elapsed(span_ms: Millis): string {
  const total = Math.max(0, Math.floor(span_ms / 1000))
  const [s, m, h, d] = [
    total % 60,
    Math.floor(total / 60) % 60,
    Math.floor(total / 3600) % 24,
    Math.floor(total / 86_400),
  ]
  const two = (n: number) => String(n).padStart(2, "0")
  if (d > 0) return `${d}d${two(h)}h`
  if (h > 0) return `${h}h${two(m)}m`
  return m > 0 ? `${m}m${two(s)}s` : `${s}s`
}

/** Formats a position in a session: 12.3 s, 3m27.3s, 2h05m07.1s. */
export function offset(span_ms: Millis): string {
  const tenths = Math.max(0, Math.floor(span_ms / 100))
  const [s, m, h] = [(tenths % 600) / 10, Math.floor(tenths / 600) % 60, Math.floor(tenths / 36_000)]
  if (h > 0) return `${h}h${String(m).padStart(2, "0")}m${s.toFixed(1).padStart(4, "0")}s`
  return m > 0 ? `${m}m${s.toFixed(1).padStart(4, "0")}s` : `${s.toFixed(1)} s`
}

/** Title while the past is shown. Times are relative to the start of the session; `speed` is 0 when paused. */
export interface TitlePast {
  readonly at_ms: Millis
  readonly end_ms: Millis
  readonly recorded: boolean
  readonly speed: number
}

function speedText(speed: number, glyphs: Glyphs): string {
  if (speed === 0) return "paused"
  return Number.isFinite(speed) ? `${glyphs.times}${Number(speed.toPrecision(3))}` : "at full speed"
}

/** A part of the title. When the line is too narrow, parts with the highest rank are left out first; 0 never is. */
interface Part {
  readonly rank: number
  readonly line: Line
}

export interface TitleOptions {
  readonly past?: TitlePast | undefined
  /** Whether no manager answers, so that the picture is old. */
  readonly isStale?: boolean
  /** The age of the picture, if it is old although a manager answers. */
  readonly age_ms?: Millis | undefined
}

const faint: Style = { fg: "faint" }

/** The title line: the cluster's health, and then as much of its totals and its clock as there is room for. */
export function titleLine(cluster: ClusterView, width: number, glyphs: Glyphs, options: TitleOptions = {}): Line {
  const { level, text } = options.isStale ? staleHealth(cluster.now) : cluster.health
  const badge = span(` ${glyphs.health[level]} ${text} `, { fg: "ink", bg: level, bold: true })
  const name: Part = { rank: 3, line: [span(" drydock ", { fg: "title", bold: true })] }
  const dot = span(` ${glyphs.dot} `, { fg: "rule" })
  let parts = options.isStale ? [name] : [name, ...totals(cluster, width), ...timeParts(cluster, glyphs, options)]
  for (;;) {
    const left = [...(parts.includes(name) ? name.line : []), badge]
    const others = parts.filter((part) => part !== name)
    const right = [...others.flatMap(({ line }, i) => [i === 0 ? span(" ") : dot, ...line]), span(" ")]
    const highest = Math.max(0, ...parts.map(({ rank }) => rank))
    const room = width - lineWidth(right)
    if (lineWidth(left) <= room || highest === 0) {
      return clip([...sized(left, Math.max(0, room), glyphs.ellipsis), ...right], width, glyphs.ellipsis)
    }
    parts = parts.filter(({ rank }) => rank < highest)
  }
}

/** Shown in place of the cluster's health while no manager answers. */
export const staleHealth = (at: Instant): ClusterHealth => ({
  level: "bad",
  text: `no manager answers: last seen ${localTime(at).replace("T", " ")} ${zoneName(at)}`,
})

function totals({ nodes, services }: ClusterView, width: number): ReadonlyArray<Part> {
  if (nodes.length === 0) return []
  const ready = nodes.filter(({ state }) => state === "ready").length
  const done = services.reduce((sum, service) => sum + service.done, 0)
  const desired = services.reduce((sum, service) => sum + service.desired, 0)
  const count = (part: number, whole: number, what: string): Part => ({
    rank: 4,
    line: [span(`${part}/${whole}`, { fg: part === whole ? "good" : "warn" }), span(` ${what}`, faint)],
  })
  const isWide = width >= 140
  return [
    count(ready, nodes.length, isWide ? "nodes ready" : "nodes"),
    count(done, desired, isWide ? "tasks running" : "tasks"),
  ]
}

function timeParts(
  { now, simulation, via }: ClusterView,
  glyphs: Glyphs,
  { past, age_ms }: TitleOptions,
): ReadonlyArray<Part> {
  const time: Part = { rank: 2, line: [span(clock(now), { bold: true }), span(` ${zoneName(now)}`, faint)] }
  if (past) {
    const place = `${past.recorded ? "REPLAY" : "PAST"} ${offset(past.at_ms)} of ${offset(past.end_ms)} `
    const speed = span(speedText(past.speed, glyphs), past.speed > 0 ? {} : faint)
    return [{ rank: 0, line: [span(place, { fg: "warn", bold: true }), speed] }, time]
  }
  // The age takes the clock's place, or the totals would come and go with it.
  const when: Part =
    age_ms === undefined
      ? time
      : { rank: 0, line: [span(`${elapsed(age_ms)} old`.padStart(lineWidth(time.line)), { fg: "warn", bold: true })] }
  if (simulation === undefined)
    return via === undefined ? [when] : [{ rank: 5, line: [span(`via ${via}`, faint)] }, when]
  const { seed, speed, started, recorded, orchestrator } = simulation
  const pace = span(recorded ? "recorded" : speedText(speed, glyphs), speed === 0 ? { fg: "warn", bold: true } : {})
  return [
    ...(orchestrator === "swarm" ? [{ rank: 1, line: [span("as Swarm", { bold: true })] }] : []),
    ...(orchestrator === "drydock" ? [{ rank: 8, line: [span("as Drydock", faint)] }] : []),
    { rank: 5, line: [span("seed ", faint), span(seed)] },
    { rank: speed === 1 && !recorded ? 6 : 0, line: [pace] },
    { rank: 7, line: [span(`+${elapsed(now - started)}`, faint)] },
    when,
  ]
}
