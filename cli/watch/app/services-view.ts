import { hasLatestVersion } from "../../../scheduler/current-task.ts"
import { serviceColumns } from "../sections.ts"
import type { ServiceRow } from "../services.ts"
import { groupedListing } from "../table.ts"
import { clip, type Line, type Picture, type Style, span, wrap } from "../text.ts"
import { type Item, positionOf, selectionOf } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { type Model, modelOf } from "./model.ts"
import type { State } from "./state.ts"

const faint: Style = { fg: "faint" }

/** The number of rows below the table that explain the selected service's condition. */
const reasonRows = 3

/** Draws the services view: the services by stack, with their progress. */
export function servicesView(state: State, items: ReadonlyArray<Item>): Picture {
  const model = modelOf(state.status, state.unicode)
  const rows = items.flatMap((item) => (item.type === "service" ? [item.service] : []))
  if (rows.length === 0)
    return [[span(" no services: create one with docker stack deploy or docker service create", faint)]]
  const columns = serviceColumns(model.glyphs).map((column) =>
    column.title === "UPDATE"
      ? { ...column, cell: (row: ServiceRow) => updateCell(row, column.cell(row), model) }
      : column,
  )
  const chosen = selectionOf(state, items)
  const isGrouped = positionOf(state).sorting === undefined && rows.some(({ stack }) => stack !== "")
  const groups = isGrouped ? stacksOf(rows) : new Map<string, Stack>()
  const hasReasons = rows.some(({ condition }) => condition.reason !== "") && bodyRows(state) > 3 * reasonRows
  const height = bodyRows(state) - (hasReasons ? reasonRows + 1 : 0)
  const list = groupedListing(state.size.columns, height, model.glyphs, columns, rows, chosen, ({ stack }) => {
    const group = groups.get(stack)
    return group && { key: stack, heading: heading(group) }
  })
  return hasReasons ? [...list, [], ...reasonLines(rows[chosen.index], state.size.columns, model)] : list
}

/** Shows the selected service's reason. The table has room for its beginning at most. */
function reasonLines(row: ServiceRow | undefined, width: number, { glyphs }: Model): Picture {
  if (row === undefined || row.condition.reason === "") return []
  const { level, reason } = row.condition
  const lines = wrap(reason, width - 2)
  // The last line takes the rest, so that it ends with an ellipsis.
  return [...lines.slice(0, reasonRows - 1), lines.slice(reasonRows - 1).join(" ")].map((line) =>
    clip([span(` ${line}`, level === "bad" ? {} : faint)], width, glyphs.ellipsis),
  )
}

interface Stack {
  readonly name: string
  services: number
  done: number
  desired: number
  busy: number
  unhealthy: number
}

function stacksOf(rows: ReadonlyArray<ServiceRow>): ReadonlyMap<string, Stack> {
  const stacks = new Map<string, Stack>()
  for (const { stack, done, desired, update, health } of rows) {
    const sums = stacks.get(stack) ?? { name: stack, services: 0, done: 0, desired: 0, busy: 0, unhealthy: 0 }
    stacks.set(stack, sums)
    sums.services++
    sums.done += done
    sums.desired += desired
    if (update !== "") sums.busy++
    sums.unhealthy += health?.unhealthy ?? 0
  }
  return stacks
}

function heading({ name, services, done, desired, busy, unhealthy }: Stack): Line {
  const whole = done === desired
  return [
    span(name === "" ? "no stack" : name, { bold: true }),
    span(`  ${services} ${services === 1 ? "service" : "services"}`, faint),
    span(`  ${done}/${desired}`, { fg: whole ? "good" : "warn" }),
    ...(busy > 0 ? [span(`  ${busy} updating`, { fg: "warn" as const })] : []),
    ...(unhealthy > 0 ? [span(`  ${unhealthy} unhealthy`, { fg: "bad" as const, bold: true })] : []),
  ]
}

/** The cell for a service's update, such as "updating 3/5", which counts the running tasks of the new version. */
function updateCell(row: ServiceRow, cell: Line, model: Model): Line {
  const service = model.services.get(row.id)
  if (row.update === "" || service === undefined) return cell
  const fresh = (model.tasksOfService.get(row.id) ?? []).filter(
    ({ Status, SpecVersion }) => Status.State === "running" && hasLatestVersion(service, { SpecVersion }),
  )
  return [...cell, span(` ${fresh.length}/${row.desired}`, faint)]
}
