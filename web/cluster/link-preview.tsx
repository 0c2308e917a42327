import { useState } from "preact/hooks"
import { linkLength_max, readLink } from "../../sim/session/read-link.ts"
import type { Run } from "../../sim/session/run.ts"
import type { Offer } from "../page/share.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"
import type { Link } from "../simulation/recordings.ts"
import { Differences } from "./differences.tsx"
import { valuesIn } from "./link-contents.ts"

/** A link, and the run that its recipient reads from it. */
interface Draft extends Link {
  readonly run: Run
}

async function draftOf(client: WorkbenchClient, putBack: ReadonlyArray<string>): Promise<Draft> {
  const link = await client.call("link", putBack)
  if (link.text.length > linkLength_max)
    throw new Error("This run is too long for a link. A recording of it opens with: drydock watch --replay FILE")
  const run = await readLink(link.text)
  if (typeof run === "string") throw new Error(run)
  return { ...link, run }
}

/** A link to the run so far, which the user reviews and may change. */
export async function offerLink(client: WorkbenchClient): Promise<Offer> {
  let latest = draftOf(client, [])
  const redraft = (putBack: ReadonlyArray<string>): Promise<Draft> => {
    latest = draftOf(client, putBack)
    return latest
  }
  return {
    preview: <Preview first={await latest} redraft={redraft} />,
    link: async () => {
      const { text, run } = await latest
      return { address: new URL(`#${text}`, location.href).href, differing: run.differences?.map(({ name }) => name) }
    },
  }
}

interface PreviewProps {
  readonly first: Draft
  readonly redraft: (putBack: ReadonlyArray<string>) => Promise<Draft>
}

function Preview({ first, redraft }: PreviewProps) {
  const [{ run, standIns }, setDraft] = useState(first)
  const [putBack, setPutBack] = useState<ReadonlyArray<string>>([])
  const [failure, setFailure] = useState<string>()
  const toggle = (word: string) => {
    const words = putBack.includes(word) ? putBack.filter((one) => one !== word) : [...putBack, word]
    setPutBack(words)
    setFailure(undefined)
    redraft(words).then(setDraft, ({ message }: Error) => setFailure(message))
  }
  const lists = { Commands: run.acts?.map(({ line }) => line) ?? [], Values: valuesIn(run) }
  return (
    <div class="preview">
      <h2>Check what this link holds</h2>
      <p>It has no contents of files, and only words that are known to be harmless.</p>
      {failure && <p role="alert">{failure}</p>}
      <Differences differences={run.differences} />
      {standIns.size > 0 && (
        <section aria-label="Replaced words">
          <h3>Replaced words: tick those that are no secret</h3>
          <div class="replaced">
            {Array.from(standIns, ([word, standIn]) => (
              <label key={word}>
                <input type="checkbox" checked={putBack.includes(word)} onChange={() => toggle(word)} /> {word}
                {!putBack.includes(word) && <span class="faint"> → {standIn}</span>}
              </label>
            ))}
          </div>
        </section>
      )}
      {Object.entries(lists).map(([title, lines]) => (
        <section key={title} aria-label={title}>
          <h3>{title}</h3>
          <pre>{lines.join("\n") || "none"}</pre>
        </section>
      ))}
    </div>
  )
}
