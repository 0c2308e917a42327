import { useEffect, useRef, useState } from "preact/hooks"
import { useKeys } from "../page/frame.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"
import type { Scene } from "../simulation/scene.ts"

interface TimelineProps {
  readonly present: Scene
  readonly past: Scene | undefined
  readonly client: WorkbenchClient
  readonly onPast: (scene: Scene | undefined) => void
  /** Whether a lesson holds the clock. Its next steps need the cluster as it is now. */
  readonly isHeld: boolean
  /** Goes to the lesson's next step. Undefined until this one is done. */
  readonly onGoOn: (() => void) | undefined
}

const speeds = [0.01, 0.1, 0.5, 1, 2, 5, 20]

type Mark = Scene["marks"][number]

const isElection = ({ kind }: Mark): boolean => kind === "raft"

const faultSigns = { crash: "✕", stop: "✕", remove: "✕", isolate: "‖", cut: "‖", none: "+" }

/** Marks differ by shape: colour is for terms. */
const signOf = (mark: Mark): string => (isElection(mark) ? "★" : faultSigns[mark.facts?.fault ?? "none"])

/** Two marks as one, with the sign of the graver. */
const merged = (first: Mark, next: Mark): Mark => ({
  ...(signOf(first) === faultSigns.crash || !next.facts?.fault ? first : next),
  at: first.at,
  text: `${first.text}\n${next.text}`,
})

/** Marks that would cover each other are one, at the first of their moments. Elections have a line of their own. */
function apart(marks: Scene["marks"], distance_ms: number): Scene["marks"] {
  const shown: Array<Mark> = []
  for (const mark of marks) {
    const i = shown.findLastIndex((other) => isElection(other) === isElection(mark))
    const before = shown[i]
    if (before && mark.at - before.at < distance_ms) shown[i] = merged(before, mark)
    else shown.push(mark)
  }
  return shown
}

/** The clock: pause, step, speed, and back to any moment that was. */
export function Timeline({ present, past, client, onPast, isHeld, onGoOn }: TimelineProps) {
  const [speed, setSpeed] = useState("auto")
  /** The past is computed by a replay: of all moments that a drag asks for meanwhile, only the last is. */
  const seeking = useRef<{ at?: number | undefined; isBusy?: boolean }>({}).current
  const { started, now, marks } = present
  const isPaused = present.speed === 0
  const shown = (past ?? present).now - started
  const seconds = `${(shown / 1_000).toFixed(past || isPaused || present.isSlow ? 2 : 0)} s`
  // The track doubles when it is full, so that its marks stand still.
  const span = 60_000 * 2 ** Math.max(0, Math.ceil(Math.log2((now - started) / 60_000)))
  /** For marks, which are about as wide as the track is high. */
  const [places, setPlaces] = useState(10)
  const track = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const observer = new ResizeObserver(
      ([seen]) => seen && setPlaces(Math.max(1, seen.contentRect.width / seen.contentRect.height - 2)),
    )
    if (track.current) observer.observe(track.current)
    return () => observer.disconnect()
  }, [])
  const goTo = async (at = now) => {
    seeking.at = at < now ? at : undefined
    if (seeking.at === undefined) onPast(undefined)
    if (seeking.isBusy) return
    seeking.isBusy = true
    for (let asked: number | undefined; seeking.at !== undefined && seeking.at !== asked; ) {
      asked = seeking.at
      const scene = await client.call("past", asked).catch(() => undefined)
      if (seeking.at !== undefined) onPast(scene)
    }
    seeking.isBusy = false
  }
  const toggle = () => (isHeld ? onGoOn?.() : void client.call("setClock", { isPaused: !isPaused }))
  const isLocked = isHeld && !past
  const skip = (span_ms: number) => (past ? goTo((seeking.at ?? past.now) + span_ms) : client.call("step", span_ms))
  useKeys({ Space: toggle })
  return (
    <section class="timeline" aria-label="Time">
      <button
        type="button"
        class={past || isPaused ? "main" : ""}
        disabled={isLocked && !onGoOn}
        onClick={past ? () => goTo() : toggle}
      >
        {past ? "Back to now" : isPaused ? "Go on" : "Pause"}
      </button>
      <button
        type="button"
        disabled={past !== undefined || isHeld}
        onClick={() => client.call("step", "message")}
        title="To the next vote or entry that arrives"
      >
        Step
      </button>
      <button type="button" disabled={isLocked} onClick={() => skip(1_000)}>
        +1 s
      </button>
      <select
        aria-label="Speed"
        title="auto: real time, and slow motion for elections and repairs"
        value={speed}
        onChange={({ currentTarget: { value } }) => {
          setSpeed(value)
          void client.call("setClock", { speed: Number(value) || 1, slowsDown: value === "auto", isPaused: false })
        }}
      >
        <option>auto</option>
        {speeds.map((one) => (
          <option key={one} value={one}>
            {one}×
          </option>
        ))}
      </select>
      <div class="track" ref={track}>
        <input
          type="range"
          aria-label="Moment"
          aria-valuetext={seconds}
          min={0}
          max={span}
          step={250}
          value={shown - (shown % 250)}
          onInput={({ currentTarget }) => void goTo(started + Number(currentTarget.value))}
        />
        {apart(marks, span / places).map((mark, i) => (
          <button
            key={i}
            type="button"
            tabIndex={-1}
            class={isElection(mark) ? "mark" : "mark below"}
            title={mark.text}
            aria-label={mark.text}
            style={{ "--at": (mark.at - started) / span }}
            onClick={() => goTo(mark.at)}
          >
            {signOf(mark)}
          </button>
        ))}
      </div>
      <output aria-live="off">
        {present.isSlow && !past && <b>slow </b>}
        {seconds}
      </output>
    </section>
  )
}
