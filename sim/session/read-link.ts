import { drydockVersion } from "../../core/version.ts"
import { type Run, releaseNames } from "./run.ts"

/*
 * Reads links. It is separate from `run-link.ts`, so that a page that only opens links need not load the simulation.
 */

/** The longest link that every browser opens. */
export const linkLength_max = 60_000

/** The largest size of an unpacked link, in bytes. Text shrinks a hundredfold at most, so a larger one is not ours. */
const unpacked_max = 8 * 2 ** 20

/**
 * Reads and checks the run of an untrusted link, without executing it. Returns the run, or a text that says why it
 * cannot be shown.
 */
export async function readLink(text: string): Promise<Run | string> {
  if (text.length > linkLength_max) return "This link is too long to contain a run."
  const json = await unpacked(text)
  if (json === undefined) return "This link is damaged: maybe a part of it is missing."
  const { checkedRun } = await import("./check-run.ts")
  const run = checkedRun(json)
  const { program } = json
  const writer = typeof program === "string" && /^[\w.+-]{1,40}$/.test(program) ? program : undefined
  if (typeof run !== "string") return { ...run, program: writer ?? "" }
  const by =
    writer === drydockVersion
      ? ""
      : ` It was made with drydock ${releaseNames(writer ?? "")}; this page is ${drydockVersion}.`
  return `The run of this link cannot be shown: ${run}.${by}`
}

/** The run in a link, or undefined if the link has no valid one. */
export async function runFromLink(text: string): Promise<Run | undefined> {
  const run = text === "" ? "" : await readLink(text)
  return typeof run === "string" ? undefined : run
}

async function unpacked(text: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    const bytes = Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0))
    const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw")).getReader()
    const parts: Uint8Array<ArrayBuffer>[] = []
    let size = 0
    for (let next = await reader.read(); !next.done; next = await reader.read()) {
      size += next.value.length
      if (size > unpacked_max) {
        await reader.cancel()
        return undefined
      }
      parts.push(next.value)
    }
    const json: unknown = JSON.parse(await new Blob(parts).text())
    return typeof json === "object" && json !== null ? { ...json } : undefined
  } catch {
    return undefined
  }
}
