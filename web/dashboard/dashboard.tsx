import type { ComponentChildren } from "preact"
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks"
import { isWarning, textOfLine } from "../../cli/watch/dry-run.ts"
import { Hosts } from "../cluster/hosts.tsx"
import { narration } from "../cluster/narration.ts"
import { Frame } from "../page/frame.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"
import type { Scene } from "../simulation/scene.ts"
import type { Notices } from "../simulation/workbench.ts"
import type { Facts } from "./facts.ts"
import { Overview } from "./overview.tsx"
import "./dashboard.css"

export interface DashboardProps {
  readonly scene: Scene
  readonly facts: Facts
  readonly client: WorkbenchClient
  readonly onCommand: (line: string) => void
  /** The terminal. */
  readonly children: ComponentChildren
}

const tabs = ["Overview", "Raft"] as const
const signs = { good: "✓", warn: "!", bad: "✗" } as const

/** A real cluster: its health, and then the facts of the screen's first view, or Raft's stage. */
export function Dashboard({ scene, facts, client, onCommand, children }: DashboardProps) {
  const [tab, setTab] = useState<(typeof tabs)[number]>("Overview")
  const isStale = scene.trouble !== undefined
  const { level, text } = isStale ? facts.staleHealth : facts.health
  return (
    <Frame title={text} heading="Your cluster">
      <main class="cluster dashboard">
        <div class="summary">
          <p class={`health ${level}`} role="status">
            {signs[level]} {text}
          </p>
          <span class="faint">{isStale ? scene.trouble : `via ${facts.via} · ${facts.time}`}</span>
          <div role="tablist">
            {tabs.map((name) => (
              <button key={name} type="button" role="tab" aria-selected={name === tab} onClick={() => setTab(name)}>
                {name}
              </button>
            ))}
          </div>
        </div>
        <div role="tabpanel" aria-label={tab} class={isStale ? "stale" : ""}>
          {tab === "Overview" ? (
            <Overview facts={facts} onCommand={isStale ? undefined : onCommand} />
          ) : (
            <section class="stage" aria-label="The cluster">
              <p class="sentence">{narration(scene)}</p>
              <Hosts scene={scene} chosen={undefined} onChoose={() => {}} />
            </section>
          )}
        </div>
        <section class="desk" aria-label="Commands">
          {children}
        </section>
        <Confirmation client={client} />
      </main>
    </Frame>
  )
}

/** Shows the dry run of each request that would change the cluster, and asks. */
function Confirmation({ client }: { readonly client: WorkbenchClient }) {
  const [questions, setQuestions] = useState<ReadonlyArray<Notices["question"]>>([])
  const dialog = useRef<HTMLDialogElement>(null)
  const [question] = questions
  useEffect(() => client.on("question", (next) => setQuestions((before) => [...before, next])), [])
  useLayoutEffect(() => dialog.current?.showModal(), [question])
  if (question === undefined) return null
  const answer = (isYes: boolean) => {
    void client.call("answer", question.id, isYes)
    setQuestions((before) => before.filter((one) => one !== question))
  }
  return (
    <dialog
      key={question.id}
      ref={dialog}
      class="panel confirmation"
      aria-label={question.title}
      onClose={() => answer(false)}
    >
      <h2>{question.title}</h2>
      <p class="faint">This is a real cluster. Dry run: nothing has changed yet.</p>
      <div class="plan">
        {question.lines.map((line, i) => (
          <div key={i} class={isWarning(line) ? "warn" : ""}>
            {textOfLine(line)}
          </div>
        ))}
      </div>
      <div class="buttons">
        <button type="button" autofocus onClick={() => answer(false)}>
          Cancel
        </button>
        <button type="button" class="main" onClick={() => answer(true)}>
          Apply
        </button>
      </div>
    </dialog>
  )
}
