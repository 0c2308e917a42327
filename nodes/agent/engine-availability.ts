import type { EngineEvent } from "../engine/engine.ts"
import { engineError_max } from "../protocol/dispatcher.ts"

/** Whether the node's engine is reachable. */
export class EngineAvailability {
  /** Why the engine is unreachable; undefined while it is reachable. */
  error: string | undefined

  /** Returns whether the availability changed. Keeps the first reason, which is the most informative. */
  heard(event: Extract<EngineEvent, { readonly type: "away" | "back" }>): boolean {
    if ((event.type === "away") === (this.error !== undefined)) return false
    this.error = event.type === "away" ? oneLine(event.reason) : undefined
    return true
  }
}

/** Converts an error to the form that managers accept: short, and printable ASCII. */
export const oneLine = (text: string): string =>
  text
    .replace(/[^\x20-\x7e]+/g, " ")
    .trim()
    .slice(0, engineError_max)
