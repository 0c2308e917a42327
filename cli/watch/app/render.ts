import { clip, dimmed, type Picture, withHeight } from "../text.ts"
import { titleLine } from "../title.ts"
import { withDryRun } from "./dialog.ts"
import { footer } from "./footer.ts"
import { helpPage } from "./help-page.ts"
import { type Item, itemsOf, pageOf } from "./items.ts"
import { bodyRows } from "./layout.ts"
import { eventsView, linesView, nodesView, tasksView } from "./lists.ts"
import { logView } from "./logs/view.ts"
import { modelOf } from "./model.ts"
import { overview } from "./overview.ts"
import { raftView } from "./raft-view.ts"
import { resourcesView } from "./resources-view.ts"
import { servicesView } from "./services-view.ts"
import { stacksView } from "./stacks-view.ts"
import type { Page, State } from "./state.ts"
import { tabsLine } from "./tabs.ts"
import { timeView, titlePast } from "./time-view.ts"

/** Draws the screen: at most rows - 1 lines, none wider than its columns. Pure. */
export function render(state: State): Picture {
  const { columns, rows } = state.size
  const { cluster, glyphs } = modelOf(state.status, state.unicode)
  const isStale = state.notice !== undefined && state.past === undefined
  const title = titleLine(cluster, columns, glyphs, { past: titlePast(state), isStale, age_ms: state.age_ms })
  const view = isStale && !state.help ? bodyOf(state).map(dimmed) : bodyOf(state)
  const body = state.prompt?.type === "change" ? withDryRun(view, state, state.prompt) : view
  return [title, tabsLine(state), ...withHeight(body, bodyRows(state)), footer(state)]
    .slice(0, Math.max(0, rows - 1))
    .map((line) => clip(line, Math.max(0, columns), glyphs.ellipsis))
}

function bodyOf(state: State): Picture {
  if (state.help) return helpPage(state)
  const items = itemsOf(state)
  const page = pageOf(state)
  if (page) return pageView(state, page, items)

  const height = bodyRows(state)
  switch (state.view) {
    case "cluster":
      return overview(state, items)
    case "raft":
      return raftView(state, items)
    case "services":
      return servicesView(state, items)
    case "stacks":
      return stacksView(state, items)
    case "events":
      return eventsView(state, items, height)
    case "time":
      return timeView(state, items, height)
    default:
      return resourcesView(state, state.view, items)
  }
}

function pageView(state: State, page: Page, items: ReadonlyArray<Item>): Picture {
  const height = bodyRows(state)
  if (page.type === "all") return (page.id === "nodes" ? nodesView : tasksView)(state, items, height)
  if (page.type === "node" || page.type === "service") return tasksView(state, items, height)
  if (page.type === "text") return linesView(state, items, height)
  return logView(state, page)
}
