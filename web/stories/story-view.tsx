import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks"
import { storyAddress } from "../page/address.ts"
import { following } from "../page/contents.ts"
import { isEmbedded, Frame as PageFrame, useKeys } from "../page/frame.tsx"
import { Share } from "../page/share.tsx"
import { Board } from "../stage/board.tsx"
import { labelOf, type Message } from "../stage/picture.ts"
import type { Frame } from "./recorder.ts"
import type { Story } from "./story.ts"

interface StoryViewProps {
  readonly name: string
  readonly story: Story
  /** From 1. Undefined: it is played from its beginning. */
  readonly step: number | undefined
}

/** `frame`: how many of the step's frames are over; all, if it is infinite. `verdict`: on the answer that led here. */
interface Position {
  readonly at: number
  readonly frame: number
  readonly verdict?: string | undefined
}

const atRest = Number.POSITIVE_INFINITY
const firstFrame = (): number => (matchMedia("(prefers-reduced-motion: reduce)").matches ? atRest : 0)
const messagesOf = (frames: ReadonlyArray<Frame>): ReadonlyArray<Message> =>
  frames.flatMap(({ message }) => message ?? [])

/** Each message of a step is quicker than the one before: the eye knows the pattern by then. */
const durationOf = ({ message, isWaiting }: Frame, messagesBefore: number): number =>
  message ? Math.max(260, 950 * 0.85 ** messagesBefore) : isWaiting ? 1_200 : 650

/** A story on the stage: a sentence, then what it tells of, one message at a time. Going back never moves. */
export function StoryView({ name, story: { title, steps, needs }, step: first }: StoryViewProps) {
  const [position, setPosition] = useState<Position>({ at: (first ?? 1) - 1, frame: first ? atRest : firstFrame() })
  const { at, frame, verdict } = position
  const step = steps[at]
  if (step === undefined) throw new Error(`${name} has no step ${at + 1}`)
  const { text, frames, mark } = step
  const moving = frames[frame]
  const said = messagesOf(frames.slice(0, frame))
  const duration_ms = moving ? durationOf(moving, said.length) : 0
  // A message changes the picture when it has arrived.
  const picture = moving?.message ? (frames[frame - 1]?.picture ?? step.start) : (moving?.picture ?? step.end)
  const question = moving ? undefined : step.question
  const names = picture.members.map((member) => member.name)
  const asksForMember = question?.answers.some((answer) => names.includes(answer)) === true
  const isLast = at + 1 === steps.length
  const next = isEmbedded ? undefined : following(name)

  useEffect(() => {
    const timer =
      moving &&
      setTimeout(() => setPosition((now) => (now === position ? { ...now, frame: frame + 1 } : now)), duration_ms)
    return () => clearTimeout(timer)
  }, [position])
  useLayoutEffect(() => history.replaceState(null, "", storyAddress(name, at + 1)), [name, at])

  // The button of an answer goes with its question, and the last step has no Next: the focus goes to the way on.
  const main = useRef<HTMLElement>(null)
  const hadFocus = main.current?.contains(document.activeElement) === true
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement?.matches("body, :disabled"))
      main.current?.querySelector<HTMLElement>(".timeline > .main")?.focus()
  })

  const jump = (to: number) => setPosition({ at: Math.max(0, to), frame: atRest })
  const forward = (judged?: string) => {
    if (moving) setPosition({ at, frame: atRest, verdict })
    else if (!isLast) setPosition({ at: at + 1, frame: firstFrame(), verdict: judged })
  }
  const answer = (choice: string) => forward(question?.answers.includes(choice) ? "Right." : "Not quite.")
  const keyOf = (choice: number): number => (asksForMember ? 0 : choice + 1)
  useKeys({
    "ArrowRight PageDown Space": () => forward(),
    "ArrowLeft PageUp": () => jump(at - 1),
    Home: () => jump(0),
    End: () => jump(steps.length - 1),
    r: () => setPosition({ at, frame: firstFrame() }),
    ...Object.fromEntries(asksForMember ? names.map((member, i) => [i + 1, () => answer(member)]) : []),
    ...Object.fromEntries(question?.choices.map((choice, i) => [keyOf(i), () => answer(choice)]) ?? []),
  })

  return (
    <PageFrame
      title={title}
      tools={<Share what="step" offer={async () => ({ link: async () => ({ address: location.href }) })} />}
    >
      <main ref={main} class={question && asksForMember ? "stage story asking" : "stage story"}>
        <p class={text.length > 150 ? "sentence long" : "sentence"} aria-live="polite">
          {verdict && <b>{verdict} </b>}
          {text.replace(/\b(entry|term) (?=\d)/gi, "$1\u00a0")}
        </p>
        <div class={needs.hasClients ? "choices" : "choices in-lane"}>
          {asksForMember && <span>Choose a server, or</span>}
          {question?.choices.map((choice, i) => (
            <button key={choice} type="button" onClick={() => answer(choice)}>
              <kbd>{keyOf(i)}</kbd> {choice}
            </button>
          ))}
        </div>
        <Board
          picture={picture}
          needs={needs}
          mark={mark}
          traffic={{
            said: question && !needs.hasClients ? [] : said,
            flying: messagesOf(moving ? [moving] : []),
            coming: messagesOf(frames),
            flight: frame,
            flight_ms: duration_ms,
          }}
          motion_ms={frame === atRest ? 0 : moving?.isWaiting ? duration_ms : 200}
          onChoose={asksForMember ? answer : undefined}
        />
        <ol class="unseen" aria-label="Messages of this step">
          {messagesOf(frames).map((message, i) => (
            <li key={i}>{`${message.from} to ${message.to}: ${labelOf(message)}${message.isLost ? ", lost" : ""}`}</li>
          ))}
        </ol>
        <nav class="timeline" aria-label="Steps">
          <div class="track">
            {steps.map((one, i) => (
              <button
                key={i}
                type="button"
                title={one.text}
                aria-label={`Step ${i + 1} of ${steps.length}`}
                aria-current={i === at && "step"}
                class={i < at ? "past" : ""}
                onClick={() => jump(i)}
              />
            ))}
          </div>
          <button type="button" disabled={at === 0} onClick={() => jump(at - 1)}>
            Back
          </button>
          {isLast && !moving && next ? (
            <a class="button main onward" href={next.address} title={next.title}>
              Go on<span class="wide">: {next.title}</span>
            </a>
          ) : (
            <button type="button" class="main" disabled={isLast && !moving} onClick={() => forward()}>
              Next
            </button>
          )}
        </nav>
      </main>
    </PageFrame>
  )
}
