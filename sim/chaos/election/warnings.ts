// Warnings that a run tests less than it seems to. They do not fail it, so that a test which passes goes on passing.
import { fileURLToPath } from "node:url"

type Kind = "files" | "bypass" | "connection" | "timer" | "dns" | "database" | "overlap" | "addon" | "websocket"

/** Where Drydock's own code is: in a clone, in dist/, or in the bundled library. */
const root = fileURLToPath(import.meta.url).replace(/(sim[\\/]chaos[\\/]election|library|bundle)[\\/][^\\/]*$/, "")

const isOwn = (place: string): boolean =>
  place.startsWith(root) && /^(sim|library|bundle)[\\/]/.test(place.slice(root.length))

function placeOf(frame: string): string {
  const place = /\((.*)\)$/.exec(frame)?.[1] ?? frame.replace(/^\s*at /, "")
  return place.startsWith("file:") ? fileURLToPath(place) : place
}

/**
 * The present call stack. `callers`: the places in the user's code and packages. `inner`: the frames of Node's own
 * modules above them.
 */
export function stackFrames(): { readonly inner: ReadonlyArray<string>; readonly callers: ReadonlyArray<string> } {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 60
  const frames = (new Error().stack ?? "").split("\n").filter((line) => /^\s+at (?!async )/.test(line))
  Error.stackTraceLimit = stackTraceLimit

  const isCaller = (frame: string): boolean => {
    const place = placeOf(frame)
    return /:\d+:\d+$/.test(place) && !place.startsWith("node:") && !isOwn(place)
  }
  const first = frames.findIndex(isCaller)
  const inner = frames.slice(0, first < 0 ? undefined : first).filter((frame) => frame.includes("node:"))
  return { inner, callers: frames.filter(isCaller).map(placeOf) }
}

/** The line that made the call, and if that is in a package, also the user's own line that led to it. */
export function describeLine(): string {
  const { callers } = stackFrames()
  const [first] = callers
  if (first === undefined) return ""
  const own = callers.find((place) => !place.includes("node_modules"))
  return own === undefined || own === first ? ` (at ${first})` : ` (at ${first}, called from ${own})`
}

/** The first warning of each kind. */
export class Warnings {
  readonly #texts = new Map<Kind, string>()

  has(kind: Kind): boolean {
    return this.#texts.has(kind)
  }

  /**
   * Adds a warning, unless there is one of its kind. Call it from the code that causes the warning, whose line it
   * names.
   */
  add(kind: Kind, what: string, advice: string): void {
    if (!this.has(kind)) this.#texts.set(kind, `${what}${describeLine()}. ${advice}.`)
  }

  /** Adds the warnings of `other` whose kinds are new, and returns their texts. */
  merge(other: Warnings): ReadonlyArray<string> {
    const added = [...other.#texts].filter(([kind]) => !this.has(kind))
    for (const [kind, text] of added) this.#texts.set(kind, text)
    return added.map(([, text]) => text)
  }

  get lines(): ReadonlyArray<string> {
    return Array.from(this.#texts.values(), (text) => `Warning: ${text}`)
  }
}
