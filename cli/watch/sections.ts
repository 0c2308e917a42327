import type { ClusterView, ManagerRow } from "./cluster-view.ts"
import type { Glyphs } from "./glyphs.ts"
import { problemsFirst, type ServiceRow } from "./services.ts"
import { type Column, table, titleStyle } from "./table.ts"
import { clip, type Line, type Picture, type Style, span } from "./text.ts"
import { clock } from "./title.ts"

/** Whether a number in a manager's row is known. In a partial row, which another manager reported, 0 means unknown. */
const isKnown = ({ running, partial }: ManagerRow, value: number): boolean => running && !(partial && value === 0)

const faint: Style = { fg: "faint" }

const roleStyle: Readonly<Record<ManagerRow["role"], Style>> = {
  leader: { fg: "good", bold: true },
  follower: {},
  candidate: { fg: "warn" },
  "pre-candidate": { fg: "warn" },
  stopped: { fg: "bad" },
}

export const managerColumns = (glyphs: Glyphs): ReadonlyArray<Column<ManagerRow>> => {
  const number = (
    title: string,
    rank: number,
    value: (row: ManagerRow) => number,
    style: (row: ManagerRow) => Style,
  ) => ({
    title,
    rank,
    align: "right" as const,
    minWidth: 4,
    cell: (row: ManagerRow): Line => [
      isKnown(row, value(row)) ? span(String(value(row)), style(row)) : span("-", faint),
    ],
  })
  const plain = () => ({})
  return [
    {
      title: "MANAGERS",
      rank: 0,
      maxWidth: 26,
      isName: true,
      cell: (row) => [span(`${glyphs.manager[row.role]} `, roleStyle[row.role]), span(row.name)],
    },
    { title: "ROLE", rank: 1, minWidth: 9, cell: ({ role }) => [span(role, roleStyle[role])] },
    number("TERM", 2, (row) => row.term, plain),
    {
      title: "VOTE",
      rank: 4,
      maxWidth: 20,
      cell: ({ running, vote }) => [running && vote !== "" ? span(vote) : span("-", faint)],
    },
    number("COMMIT", 2, (row) => row.commit, plain),
    number(
      "APPLIED",
      3,
      (row) => row.applied,
      (row) => (row.behind ? { fg: "warn" } : {}),
    ),
    number("LOG", 7, (row) => row.lastIndex, plain),
    { title: "API", rank: 6, optional: true, maxWidth: 40, cell: ({ host }) => [span(host, faint)] },
  ]
}

export const managersSection = (cluster: ClusterView, width: number, height: number, glyphs: Glyphs): Picture =>
  table(width, height, glyphs, managerColumns(glyphs), cluster.managers, ({ role }) => role !== "follower")

export const serviceColumns = (glyphs: Glyphs): ReadonlyArray<Column<ServiceRow>> => [
  {
    title: "SERVICES",
    rank: 0,
    maxWidth: 32,
    isName: true,
    cell: ({ name, colour }) => [span(`${glyphs.square} `, { fg: colour }), span(name)],
  },
  { title: "MODE", rank: 6, cell: ({ mode }) => [span(mode, faint)] },
  {
    title: "REPLICAS",
    rank: 1,
    align: "right",
    cell: (row) => [span(`${row.done}/${row.desired}`, progressStyle(row))],
  },
  { title: "HEALTH", rank: 3, optional: true, cell: ({ health }) => healthCell(health) },
  {
    title: "UPDATE",
    rank: 2,
    optional: true,
    cell: ({ update, stuck }) => [span(update, { fg: stuck ? "bad" : "warn" })],
  },
  { title: "PORTS", rank: 4, optional: true, maxWidth: 30, cell: ({ ports }) => [span(ports)] },
  { title: "IMAGE", rank: 5, least: 12, maxWidth: 60, cell: ({ image }) => [span(image, faint)] },
  { title: "REASON", rank: 3.5, optional: true, least: 30, cell: reasonCell },
]

export const reasonCell = ({ condition: { level, reason } }: ServiceRow): Line =>
  reason === "" ? [] : [span(reason, level === "bad" ? {} : faint)]

/** Formats health as "3 ok 1 starting 1 unhealthy". The last two are left out if they are 0. */
function healthCell(health: ServiceRow["health"]): Line {
  if (health === undefined) return []
  const { healthy, starting, unhealthy } = health
  const parts: ReadonlyArray<readonly [number, string, Style]> = [
    [healthy, "ok", { fg: healthy > 0 ? "good" : "warn" }],
    [starting, "starting", { fg: "warn" }],
    [unhealthy, "unhealthy", { fg: "bad", bold: true }],
  ]
  const shown = parts.filter(([count], i) => i === 0 || count > 0)
  return shown.map(([count, word, style], i) => span(`${i > 0 ? " " : ""}${count} ${word}`, style))
}

export function progressStyle({ done, desired, condition }: ServiceRow): Style {
  if (done === desired) return { fg: "good" }
  // Only a service in a bad condition is red at 0: one that is starting, or a job at work, also counts no task.
  return done === 0 && condition.level === "bad" ? { fg: "bad", bold: true } : { fg: "warn" }
}

export const servicesSection = (cluster: ClusterView, width: number, height: number, glyphs: Glyphs): Picture =>
  table(width, height, glyphs, serviceColumns(glyphs), problemsFirst(cluster.services), isConverging)

const isConverging = ({ done, desired, update }: ServiceRow): boolean => done !== desired || update !== ""

/** The latest events that fit, newest at the bottom. */
export function eventsSection(cluster: ClusterView, width: number, height: number, glyphs: Glyphs): Picture {
  if (height < 2 || cluster.events.length === 0) return []
  const lines = cluster.events
    .slice(0, height - 1)
    .toReversed()
    .map(
      ({ at, level, text }): Line => [
        span(` ${clock(at)}  `, faint),
        span(text, level === "good" ? {} : { fg: level }),
      ],
    )
  return [[span(" EVENTS", titleStyle)], ...lines].map((line) => clip(line, width, glyphs.ellipsis))
}
