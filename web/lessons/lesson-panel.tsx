import { useLayoutEffect } from "preact/hooks"
import { following } from "../page/contents.ts"
import type { Scene } from "../simulation/scene.ts"
import { beginStep, isDone, type Lesson, type Progress } from "./lesson.ts"

interface LessonPanelProps {
  readonly lesson: Lesson
  readonly scene: Scene
  readonly progress: Progress
  readonly onGo: (progress: Progress) => void
  readonly onCommand: (line: string) => void
  readonly onHold: (isHeld: boolean) => void
}

/** A step of a lesson. It says "done" for as long as what it asks for is so. */
export function LessonPanel({ lesson: { name, steps }, scene, progress, onGo, onCommand, onHold }: LessonPanelProps) {
  const { at } = progress
  const step = steps[at]
  useLayoutEffect(() => void onHold(step?.holdsTime === true), [step])
  if (step === undefined) return null
  const done = isDone(step, scene, progress)
  const next = following(name)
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
            onClick={() => onCommand(line)}
          >
            {line}
          </button>
        ))}
      </div>
      <div class="buttons">
        <span class={done ? "until done" : "until"} role="status">
          {done ? "Done: " : "Until "}
          {step.until}
        </span>
        <button type="button" disabled={at === 0} onClick={() => onGo(beginStep(at - 1, scene, true))}>
          Back
        </button>
        {at + 1 < steps.length ? (
          <button type="button" class={done ? "main" : ""} onClick={() => onGo(beginStep(at + 1, scene, !done))}>
            Next
          </button>
        ) : (
          <a class={done ? "button main" : "button"} href={next?.address ?? location.pathname} title={next?.title}>
            {next ? "Next lesson" : "Finish"}
          </a>
        )}
      </div>
    </section>
  )
}
