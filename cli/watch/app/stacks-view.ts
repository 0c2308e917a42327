import { isJobMode, modeOf } from "../../../core/model/defaults.ts"
import { descope } from "../../../core/model/stack.ts"
import { hasFailed } from "../../../core/model/worked.ts"
import { hasLatestVersion } from "../../../scheduler/current-task.ts"
import { withShortImages } from "../../format/short-images.ts"
import { actionOf, changesOf, outcomeOf, shortCommit, userOf } from "../../stack/release-words.ts"
import type { ReleaseRow } from "../releases.ts"
import type { ServiceRow } from "../services.ts"
import { type Column, groupedListing } from "../table.ts"
import { blank, type Line, type Picture, type Style, span, wrap } from "../text.ts"
import { elapsed } from "../title.ts"
import { printable } from "../width.ts"
import { counted } from "../words.ts"
import { type Item, positionOf, selectionOf } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { type Model, modelOf } from "./model.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** The releases of each stack, and below them the progress of the selected one. */
export function stacksView(state: State, items: ReadonlyArray<Item>): Picture {
  const model = modelOf(state.status, state.unicode)
  const rows = items.flatMap((item) => (item.type === "release" ? [item.release] : []))
  const chosen = selectionOf(state, items)
  const selected = rows[chosen.index]
  if (selected === undefined) {
    const isFiltered = positionOf(state).filter !== ""
    return [[span(isFiltered ? " nothing matches the filter" : " no releases yet: drydock deploy makes one", faint)]]
  }

  const details = detailLines(state, model, selected).slice(0, Math.floor(bodyRows(state) / 2))
  const height = bodyRows(state) - details.length
  const table = groupedListing(
    state.size.columns,
    height,
    model.glyphs,
    releaseColumns(state),
    rows,
    chosen,
    ({ Stack }) => ({
      key: Stack,
      heading: [span(printable(Stack, state.unicode), { bold: true })],
    }),
  )
  return [...table, ...details]
}

function outcomeStyle({ Outcome }: ReleaseRow): Style {
  if (hasFailed({ Outcome })) return { fg: "bad", bold: true }
  if (Outcome?.State === "deploying") return { fg: "warn" }
  return Outcome?.State === "good" ? { fg: "good" } : faint
}

function releaseColumns({ unicode, status }: State): ReadonlyArray<Column<ReleaseRow>> {
  const column = (title: string, rank: number, text: (row: ReleaseRow) => string, style: Style = {}) => ({
    title,
    rank,
    optional: true,
    cell: (row: ReleaseRow) => [span(printable(text(row), unicode), style)],
  })
  return [
    column("RELEASES", 0, (row) => `${row.Number} ${actionOf(row)}`),
    { title: "OUTCOME", rank: 0, cell: (row) => [span(printable(outcomeOf(row), unicode), outcomeStyle(row))] },
    { ...column("AGE", 2, ({ At }) => elapsed(status.now - Date.parse(At)), faint), align: "right" },
    { ...column("COMMIT", 1, shortCommit), maxWidth: 14 },
    { ...column("BY", 3, userOf, faint), maxWidth: 16 },
    { ...column("CHANGES", 4, (row) => changesOf(row.Stack, row)), least: 12 },
  ]
}

function detailLines({ size, unicode }: State, model: Model, release: ReleaseRow): Picture {
  const { Stack, Outcome, isLatest } = release
  const refusal = Outcome?.Undo?.State === "refused" ? `not rolled back: ${Outcome.Undo.Reason}` : undefined
  const reasons = [Outcome?.Reason, refusal]
    .flatMap((text) => (text ? wrap(printable(withShortImages(text), unicode), size.columns - 2) : []))
    .map((text): Line => [span(` ${text}`, hasFailed(release) ? { fg: "bad" } : faint)])
  if (!isLatest) return [blank, ...reasons]

  const stack = printable(Stack, unicode)
  const services = model.grouped
    .filter((row) => row.stack === stack)
    .map((row) => ({ row, ready: readyTasks(row, model) }))
  const pending = services.filter(({ row, ready }) => ready < row.desired)
  const width = Math.max(0, ...services.map(({ row }) => descope(stack, row.name).length))
  const summary = `${services.length - pending.length} of ${counted(services.length, "service")} ready`
  return [
    blank,
    [span(` ${stack} is at release ${release.Number}`, { bold: true }), span(`  ${summary}`, faint)],
    ...reasons,
    ...[...new Set([...pending, ...services])].map(
      ({ row, ready }): Line => [
        span(` ${descope(stack, row.name).padEnd(width)}  `),
        ...progressBar(ready, row, unicode),
        span(` ${ready}/${row.desired}  `),
        span(row.condition.state.padEnd(9), { fg: row.condition.level }),
        span(` ${row.condition.reason || row.image}`, faint),
      ],
    ),
  ]
}

/** Counts a service's ready tasks. During a rollout, only those of the new version count. */
function readyTasks({ id, done, update }: ServiceRow, { services, tasksOfService, down }: Model): number {
  const service = services.get(id)
  if (service === undefined || isJobMode(modeOf(service.Spec)) || (update === "" && !service.Hold)) return done
  return (tasksOfService.get(id) ?? []).filter(
    ({ Status, SpecVersion, NodeID = "" }) =>
      Status.State === "running" && hasLatestVersion(service, { SpecVersion }) && !down.has(NodeID),
  ).length
}

const barWidth = 10

function progressBar(ready: number, { desired, condition }: ServiceRow, unicode: boolean): Line {
  const filled = ready >= desired ? barWidth : Math.floor((barWidth * ready) / desired)
  const [full, empty] = unicode ? ["█", "░"] : ["#", "."]
  return [span(full.repeat(filled), { fg: condition.level }), span(empty.repeat(barWidth - filled), faint)]
}
