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

/** How long a question must have been shown without a click before it takes an answer. No double click is slower. */
const reading_ms = 1_000

/** Shows the dry run of each request that would change the cluster, and asks. */
function Confirmation({ client }: { readonly client: WorkbenchClient }) {
  const [questions, setQuestions] = useState<ReadonlyArray<Notices["question"]>>([])
  const [question] = questions
  useEffect(() => client.on("question", (next) => setQuestions((before) => [...before, next])), [])
  if (question === undefined) return null
  const answer = (isYes: boolean) => {
    void client.call("answer", question.id, isYes)
    setQuestions((before) => before.filter((one) => one !== question))
  }
  return <QuestionDialog key={question.id} question={question} onAnswer={answer} />
}

interface QuestionDialogProps {
  readonly question: Notices["question"]
  readonly onAnswer: (isYes: boolean) => void
}

/** One question. It may open under a pointer that is still answering the one before, so early clicks do not count. */
function QuestionDialog({ question, onAnswer }: QuestionDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [earlyClicks, setEarlyClicks] = useState(0)
  const [isReady, setReady] = useState(false)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  useLayoutEffect(() => {
    const timer = setTimeout(() => setReady(true), reading_ms)
    return () => clearTimeout(timer)
  }, [earlyClicks])
  const answerWith = (isYes: boolean) => () => isReady && onAnswer(isYes)
  return (
    <dialog
      ref={dialog}
      class="panel confirmation"
      aria-label={question.title}
      onClose={() => onAnswer(false)}
      onPointerDown={() => isReady || setEarlyClicks(earlyClicks + 1)}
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
        <button type="button" autofocus aria-disabled={!isReady} onClick={answerWith(false)}>
          Cancel
        </button>
        <button type="button" class="main" aria-disabled={!isReady} onClick={answerWith(true)}>
          Apply
        </button>
      </div>
    </dialog>
  )
}
