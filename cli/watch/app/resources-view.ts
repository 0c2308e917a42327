import { namespaceLabel } from "../../../client/release/namespace.ts"
import { type Column, listing } from "../table.ts"
import { type Picture, type Style, span, withHeight, wrap } from "../text.ts"
import { elapsed } from "../title.ts"
import { printable } from "../width.ts"
import { type Item, positionOf, selectionOf } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { modelOf } from "./model.ts"
import type { ResourceRow } from "./resource-rows.ts"
import type { State } from "./state.ts"
import type { ResourceView } from "./views.ts"

const faint: Style = { fg: "faint" }

const howToCreate: Readonly<Record<ResourceView, string>> = {
  secrets: "docker secret create NAME FILE",
  configs: "docker config create NAME FILE",
  networks: "docker network create -d overlay NAME",
  volumes: "mount one in a service",
}

/** The list of secrets, configs, networks or volumes. */
export function resourcesView(state: State, view: ResourceView, items: ReadonlyArray<Item>): Picture {
  const { columns } = state.size
  const note = (text: string, style = faint): Picture =>
    wrap(printable(text, state.unicode), columns - 2).map((line) => [span(` ${line}`, style)])
  const known = state.listings[view]
  if (state.past !== undefined) return note(`${view} are only listed for the present`)
  if (known === undefined) return note(`loading ${view}...`)
  if ("error" in known) return note(`cannot list ${view}: ${known.error}`, { fg: "bad" })
  const rows = items.flatMap((item) => (item.type === "resource" ? [item.resource] : []))
  const foot = view === "volumes" ? note("Of other nodes, only volumes that a service has mounted are known.") : []
  const height = bodyRows(state) - foot.length
  const empty = positionOf(state).filter === "" ? `no ${view} yet: ${howToCreate[view]}` : "nothing matches the filter"
  const { glyphs } = modelOf(state.status, state.unicode)
  const table = listing(columns, height, glyphs, resourceColumns(state, view), rows, selectionOf(state, items))
  return [...withHeight(rows.length === 0 ? note(empty) : table, height), ...foot]
}

function resourceColumns({ unicode, status }: State, view: ResourceView): ReadonlyArray<Column<ResourceRow>> {
  const column = (title: string, rank: number, text: (row: ResourceRow) => string, style: Style = {}) => ({
    title,
    rank,
    optional: true,
    maxWidth: 40,
    isName: rank === 0,
    cell: (row: ResourceRow) => [span(printable(text(row), unicode), style)],
  })
  const age = ({ createdAt = "" }: ResourceRow): string => {
    const created = Date.parse(createdAt)
    return created > 0 ? elapsed(status.now - created) : ""
  }
  return [
    column(view.toUpperCase(), 0, ({ name }) => name),
    column(view === "networks" ? "SCOPE" : "NODE", 1, ({ node }) => node ?? (view === "networks" ? "swarm" : "")),
    column("DRIVER", 4, ({ driver = "" }) => driver, faint),
    column(view === "networks" ? "SUBNET" : "SIZE", 3, ({ detail = "" }) => detail),
    column("STACK", 5, ({ labels }) => labels[namespaceLabel] ?? "", faint),
    { ...column("AGE", 4, age, faint), align: "right" },
    {
      title: "USED BY",
      rank: 0,
      least: 24,
      cell: ({ usedBy }) => [
        usedBy.length > 0 ? span(printable(usedBy.join(", "), unicode)) : span("no service", faint),
      ],
    },
  ]
}
