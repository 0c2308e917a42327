import type { Found } from "../../cli/cli.ts"
import type { Orchestrator } from "../../core/model/differences.ts"
import { targets } from "./editor.tsx"

interface FindingsProps {
  /** What the last rehearsal has found. */
  readonly found: ReadonlyArray<Found>
  /** The one that is shown now. */
  readonly played: Found | undefined
  readonly onPlay: (index: number) => void
  /** The orchestrator that the button Rehearse tests. */
  readonly target: Orchestrator
  readonly onRehearse: (target: Orchestrator) => void
}

/** What a rehearsal has found, to be seen with one's own eyes. */
export function Findings({ found, played, onPlay, target, onRehearse }: FindingsProps) {
  if (found.length === 0) return null
  const other = target === "swarm" ? "drydock" : "swarm"
  return (
    <section class="panel findings" aria-label="Findings">
      <h2>See it happen</h2>
      <ul>
        {found.map(({ text, line }, i) => (
          <li key={text}>
            <button type="button" aria-pressed={text === played?.text} onClick={() => onPlay(i)}>
              {text}
              {line !== undefined && ` (line ${line})`}
            </button>
          </li>
        ))}
      </ul>
      <button type="button" onClick={() => onRehearse(other)}>
        Rehearse on {targets[other]}
      </button>
    </section>
  )
}

interface PlayedProps {
  readonly finding: Found
  readonly onBack: () => void
}

/** Says that it is not the user's own cluster that is shown. */
export const Played = ({ finding: { text, detail }, onBack }: PlayedProps) => (
  <div class="panel played">
    <p role="status">
      <strong>Played: {text}.</strong> {detail}
    </p>
    <button type="button" class="main" onClick={() => onBack()}>
      Back to your cluster
    </button>
  </div>
)
