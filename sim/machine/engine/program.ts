import type { Millis } from "../../../core/instant.ts"
import { contentsOf } from "../images/contents.ts"
import { durationOf } from "../tools/duration.ts"
import type { SimulatedContainer } from "./container.ts"
import { baseOf, wordsOf } from "./container.ts"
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
    if (serverCommand(container) || (container.Settings && container.Request.spec.ContainerSpec?.TTY)) return undefined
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

/**
 * Whether its image's server is not run, and something stands in that only accepts connections. So it is for tasks, of which there may be thousands,
 * but for web servers that were given pages or a configuration.
 */
export function isStandIn(container: SimulatedContainer): boolean {
  const { Settings, Base, Defect, StartupMillis, Request } = container
  const { Configs = [], Mounts = [] } = Request.spec.ContainerSpec ?? {}
  if (Defect !== undefined || StartupMillis) return true
  if (Settings) return false
  const isGiven = (Base !== undefined || Configs.length > 0) && !Mounts.some(({ Type }) => Type === "bind")
  return !isGiven || !/^(nginx|httpd)(:|$)/.test(baseOf(container))
}

/** The command line of its image's own server. Undefined: that is not run. */
export function serverCommand(container: SimulatedContainer): ReadonlyArray<string> | undefined {
  const command = isStandIn(container) ? undefined : contentsOf(baseOf(container)).command
  return command && wordsOf(container).length > 0 ? wordsOf(container) : command
}
