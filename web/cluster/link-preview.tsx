import { readLink } from "../../sim/session/read-link.ts"
import { valuesIn } from "./link-contents.ts"

/** What the recipient of an address can read. It is taken from the address itself. */
export async function previewOf(address: string) {
  const run = await readLink(new URL(address).hash.slice(1))
  if (typeof run === "string") throw new Error(run)
  const lists = { Commands: run.acts?.map(({ line }) => line) ?? [], Values: valuesIn(run) }
  return (
    <div class="preview">
      <h2>Check what this link holds</h2>
      <p>
        The contents of files, and whatever looks like a secret, are masked. Do not share it if you find a secret here.
      </p>
      {Object.entries(lists).map(([title, lines]) => (
        <section key={title} aria-label={title}>
          <h3>{title}</h3>
          <pre>{lines.join("\n") || "none"}</pre>
        </section>
      ))}
    </div>
  )
}
