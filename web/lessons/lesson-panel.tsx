import { useEffect, useLayoutEffect } from "preact/hooks"
import { lessonAddress } from "../page/address.ts"
import { following } from "../page/contents.ts"
import type { ClockSettings } from "../simulation/clock.ts"
import type { Scene } from "../simulation/scene.ts"
import type { CommandLine } from "../terminal/command-line.ts"
import { focusPrompt } from "../terminal/terminal.tsx"
import { type Goal, goalOf, goToStep, holdsTime, isDone, type Lesson, type Progress } from "./lesson.ts"

interface LessonPanelProps {
  readonly lesson: Lesson
  readonly scene: Scene
  readonly progress: Progress
  readonly onGo: (progress: Progress) => void
  /** Starts the lesson again at a step, which counts from 1. */
  readonly onRestart: (step: number) => void
  readonly onCommand: (line: string) => void
  readonly commandLine: CommandLine
  readonly onGoal: (goal: Goal) => void
  readonly onClock: (settings: ClockSettings) => void
}

/** The pace of the steps that the page does by itself. */
const catchingUpSpeed = 10

/** A step of a lesson. It says "done" for as long as what it asks for is so, and for good once it is left like that. */
export function LessonPanel(props: LessonPanelProps) {
  const { lesson, scene, progress, commandLine, onGo, onRestart, onCommand, onGoal, onClock } = props
  const { name, steps } = lesson
  const { at, goal = at } = progress
  const step = steps[at]
  const done = isDone(lesson, scene, progress)
  const isBehind = at < goal
  const progressAt = (next: number): Progress => goToStep(lesson, scene, progress, next)
  const isHeld = holdsTime(lesson, progress)
  useLayoutEffect(() => void onGoal(goalOf(lesson, progress)), [step])
  useLayoutEffect(() => void onClock(isHeld ? { isHeld, isPaused: false } : { isHeld }), [isHeld])
  useLayoutEffect(() => history.replaceState(null, "", lessonAddress(name, goal + 1)), [goal])
  useLayoutEffect(() => {
    if (isBehind) onClock({ speed: catchingUpSpeed, isPaused: false })
    return () => void (isBehind && onClock({ speed: 1 }))
  }, [isBehind])
  useEffect(() => {
    if (isBehind && !done) for (const line of step?.commands ?? []) commandLine.enter(line)
  }, [step])
  useEffect(() => {
    if (isBehind && done && !commandLine.isBusy) onGo({ ...progressAt(at + 1), goal })
  })
  if (step === undefined) return null
  const next = following(name)
  const go = (to: number) => {
    // The moment that such a step needs is over, once the clock has run in a later one.
    const isMissed = to < at && !isHeld && steps[to]?.holdsTime && !progress.attempts?.[to]?.isFinished
    if (isMissed && confirm("The clock has run on. Start the lesson again at that step?")) onRestart(to + 1)
    else onGo(progressAt(to))
    focusPrompt()
  }
  return (
    <section class="panel lesson" aria-label="Lesson">
      <div class="lesson-text" aria-live="polite">
        <h2>
          {step.title}{" "}
          <span class="faint">
            {at + 1} of {steps.length}
          </span>
        </h2>
        {step.text.map((paragraph) => (
          <p key={paragraph}>{paragraph}</p>
        ))}
        {step.commands.map((line, i) => (
          <button
            key={i}
            type="button"
            class="command"
            title="Type it into the terminal"
            onClick={() => {
              onCommand(line)
              focusPrompt()
              // On a phone, the stage and the terminal are below the screen.
              document
                .querySelector(step.showsStage ? ".board, .workers" : ".console")
                ?.scrollIntoView({ block: "nearest" })
            }}
          >
            {line}
          </button>
        ))}
      </div>
      <div class="buttons">
        <span class={done && !isBehind ? "until done" : "until"} role="status">
          {isBehind ? `Running the steps before step ${goal + 1} …` : `${done ? "Done:" : "Until"} ${step.until}`}
        </span>
        <button type="button" disabled={at === 0 || isBehind} onClick={() => go(at - 1)}>
          Back
        </button>
        {at + 1 < steps.length ? (
          <button type="button" class={done && !isBehind ? "main" : ""} disabled={isBehind} onClick={() => go(at + 1)}>
            Next
          </button>
        ) : (
          <a
            class={done ? "button onward main" : "button onward"}
            href={next?.address ?? location.pathname}
            title={next?.title}
          >
            {next ? "Next lesson" : "Finish"}
          </a>
        )}
      </div>
    </section>
  )
}
