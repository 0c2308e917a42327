import type { Millis } from "../../../core/instant.ts"
import { durationOf } from "../tools/duration.ts"
import type { SimulatedContainer } from "./container.ts"
import { misconfiguration } from "./misconfiguration.ts"

/** Something that a container writes. Bytes as latin1. */
export interface Print {
  readonly stream: "stdout" | "stderr"
  readonly data: string
}

/** What a container does that only serves or sleeps: it needs no kernel until somebody looks into it. */
export interface PlainProgram {
  /** Undefined: it runs until it is stopped. */
  readonly ends?: { readonly after_ms: Millis; readonly exitCode: number }
  /** It is a server: from when on it accepts connections. */
  readonly serves?: { readonly after_ms: Millis }
  /** As a first process, it ignores the signals that it has no handler for. */
  readonly ignoresSignals: boolean
  /** What it writes at once. */
  readonly banner?: string
}

/** How long a release runs that exits at its start. */
const badStart_ms: Millis = 500

/** The program of a container that only serves or sleeps. Undefined: its command has to be run. */
export function plainProgram(container: SimulatedContainer): PlainProgram | undefined {
  const { Argv, Banner, Defect, StartupMillis: after_ms = 0 } = container
  if (Defect === "exits") return { ends: { after_ms: badStart_ms, exitCode: 1 }, ignoresSignals: false }
  if (Argv.length === 0) {
    const refusal = container.Settings && misconfiguration(container)
    if (refusal)
      return {
        ends: { after_ms: badStart_ms, exitCode: refusal.exitCode },
        ignoresSignals: false,
        banner: refusal.text,
      }
    return {
      ignoresSignals: false,
      ...(Defect === undefined && { serves: { after_ms } }),
      ...(Banner !== undefined && { banner: Banner }),
    }
  }
  const [name, duration, ...more] = Argv
  const sleeps = name === "sleep" && duration !== undefined && more.length === 0 ? durationOf(duration) : undefined
  if (sleeps === undefined || !isPlain(container)) return undefined
  return { ignoresSignals: true, ...(Number.isFinite(sleeps) && { ends: { after_ms: sleeps, exitCode: 0 } }) }
}

/** It is the first process itself, and has no terminal. */
const isPlain = ({ Request: { spec } }: SimulatedContainer): boolean =>
  spec.ContainerSpec?.TTY !== true && spec.ContainerSpec?.Init !== true
