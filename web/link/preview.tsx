import { useState } from "preact/hooks"
import { linkLength_max, readLink } from "../../sim/session/read-link.ts"
import { Warnings } from "../cluster/warnings.tsx"
import type { Offer, Shared } from "../page/share.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"
import type { Draft } from "./draft.ts"
import "./preview.css"

/** A link, or why the run does not fit into one. */
type Attempt = Draft | Error

async function attempt(client: WorkbenchClient, includesValues: boolean): Promise<Attempt> {
  try {
    const draft = await client.call("link", includesValues)
    if (draft.text.length > linkLength_max) return new Error("This run is too long for a link.")
    const run = await readLink(draft.text)
    return typeof run === "string" ? new Error(run) : draft
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}

/** A link to the run so far, which the user reviews. It has their values only if they ask for that in this dialog. */
export async function offerLink(client: WorkbenchClient, saveRecording: () => Promise<Shared>): Promise<Offer> {
  let latest = attempt(client, false)
  const redraft = async (includesValues: boolean): Promise<Attempt> => {
    latest = attempt(client, includesValues)
    return latest
  }
  return {
    preview: <Preview key={Math.random()} first={await latest} redraft={redraft} saveRecording={saveRecording} />,
    link: async () => {
      const draft = await latest
      if (draft instanceof Error) throw draft
      return { address: new URL(`#${draft.text}`, location.href).href, differs: draft.warnings.length > 0 }
    },
  }
}

interface PreviewProps {
  readonly first: Attempt
  readonly redraft: (includesValues: boolean) => Promise<Attempt>
  readonly saveRecording: () => Promise<Shared>
}

function Preview({ first, redraft, saveRecording }: PreviewProps) {
  /** `draft` is undefined while the link is made. */
  const [choice, setChoice] = useState<{ includesValues: boolean; draft?: Attempt }>({
    includesValues: false,
    draft: first,
  })
  const { includesValues, draft } = choice
  const toggle = async () => {
    const next = { includesValues: !includesValues }
    setChoice(next)
    const made = await redraft(next.includesValues)
    setChoice((now) => (now === next ? { ...next, draft: made } : now))
  }
  return (
    <div class="preview">
      <h2>Check what this link holds</h2>
      <label>
        <input type="checkbox" checked={includesValues} onChange={toggle} /> Include my values
      </label>
      {includesValues ? (
        <p role="alert">
          <b>Whoever has this link can read every password in your variables, commands, configs and files.</b> Only the
          contents of Docker's secrets, registry logins and the swarm's keys stay out.
        </p>
      ) : (
        <p>
          The link has the names, images and shape of your run. Markers such as hidden-1 replace your values, commands
          and files, and what has lost any runs as a placeholder.
        </p>
      )}
      {draft === undefined && <p role="status">One moment …</p>}
      {draft instanceof Error && (
        <p role="alert">
          {draft.message} A recording has the whole run, with all its secrets.{" "}
          <button type="button" onClick={saveRecording}>
            Save as recording
          </button>
        </p>
      )}
      {draft !== undefined && !(draft instanceof Error) && (
        <>
          <Warnings warnings={draft.warnings} />
          {Object.entries(draft.lists).map(([title, lines]) => (
            <section key={title} aria-label={title}>
              <h3>{title}</h3>
              <pre>{lines.join("\n") || "none"}</pre>
            </section>
          ))}
        </>
      )}
    </div>
  )
}
