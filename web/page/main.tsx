import { Fragment, render, type VNode } from "preact"
import votingApp from "../../examples/voting-app.yml?raw"
import { readLink } from "../../sim/session/read-link.ts"
import type { Run } from "../../sim/session/run.ts"
import { ClusterView } from "../cluster/cluster-view.tsx"
import { stackFile } from "../cluster/editor.tsx"
import { keptVisit } from "../cluster/kept-visit.ts"
import { clusterOf, type Lesson, readLesson } from "../lessons/lesson.ts"
import { StoryView } from "../stories/story-view.tsx"
import { type Address, readAddress } from "./address.ts"
import { Refusal } from "./frame.tsx"
import { keepOffline } from "./offline.ts"
import "./page.css"
import "../stage/stage.css"
import "../cluster/cluster.css"
import "../terminal/terminal.css"

const lessons = import.meta.glob<string>("../lessons/texts/*.md", { query: "?raw", import: "default" })

/** What this tab did at this address before, or else the given run, or else a new one. */
function simulated(lesson?: Lesson, given?: Run): VNode {
  const options = { seed: Math.random().toString(36).slice(2, 8), start: Date.now(), ...clusterOf(lesson) }
  const visit = keptVisit() ?? {
    run: given ?? { options, entries: [] },
    files: { ...lesson?.files, [stackFile]: votingApp },
  }
  return (
    <ClusterView
      visit={visit}
      lesson={lesson}
      deploys={!given && !lesson?.machines && visit.run?.entries.length === 0}
    />
  )
}

async function viewOf(address: Address): Promise<VNode> {
  if (address.kind === "new") return simulated()
  if (address.kind === "live")
    return <ClusterView visit={{ files: { [stackFile]: votingApp } }} token={address.token} />
  if (address.kind === "run") {
    const run = await readLink(address.link)
    return typeof run === "string" ? <Refusal reason={run} /> : simulated(undefined, run)
  }
  const text = await lessons[`../lessons/texts/${address.name}.md`]?.()
  if (text) return simulated(readLesson(address.name, text))
  const { presentName, storyNamed } = await import("../stories/library.ts")
  const name = presentName(address.name)
  const story = await storyNamed(name)
  if (story === undefined) return <Refusal reason={`There is no story or lesson called "${name.slice(0, 40)}".`} />
  if (address.step !== undefined && story.steps[address.step - 1] === undefined)
    return <Refusal reason={`"${story.title}" has steps 1 to ${story.steps.length}, and this link names another.`} />
  keepOffline()
  return <StoryView name={name} story={story} step={address.step} />
}

let visits = 0

async function show(): Promise<void> {
  const visit = ++visits
  const view = await viewOf(readAddress(location.hash)).catch(({ message }: Error) => (
    <Refusal reason={`The page could not be loaded: ${message}`} />
  ))
  const app = document.getElementById("app")
  if (app && visit === visits) render(<Fragment key={visit}>{view}</Fragment>, app)
}

const query = new URLSearchParams(location.search)
document.documentElement.classList.toggle("embedded", query.has("embed"))
document.documentElement.style.colorScheme = ["light", "dark"].find((theme) => theme === query.get("theme")) ?? ""
addEventListener("hashchange", show)
void show()
