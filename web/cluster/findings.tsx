import type { Found } from "../../cli/cli.ts"

interface FindingsProps {
  /** What the last rehearsal has found. */
  readonly found: ReadonlyArray<Found>
  /** The one that is shown now. */
  readonly played: Found | undefined
  readonly onPlay: (index: number) => void
}

/** What a rehearsal has found, to be seen with one's own eyes. */
export function Findings({ found, played, onPlay }: FindingsProps) {
  if (found.length === 0) return null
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
