import type { Actor, HistoryEvent, Incident } from "../../core/model/history.ts"
import type { ServiceState } from "../../scheduler/condition/condition.ts"
import type { Problem } from "./problem.ts"

/**
 * A fact in words. It is split into parts, so that each client can put the time where it wants it, and in its own time
 * zone.
 */
export interface Statement {
  /** What happened, such as "web.2 moved to worker3". */
  readonly What: string
  /** The time, in RFC 3339. Absent for a fact about the present. */
  readonly At?: string
  readonly By?: Actor
  /** The cause in words, such as "worker1 missed its heartbeats for 15 s". */
  readonly Because?: string
  /** The cause in a form for programs, unless the cause is a revision. */
  readonly Cause?: Incident
  /** The revision that was deployed, or that is the cause. */
  readonly Revision?: number
  /** How often the same thing has happened, if more than once, and when it first did. */
  readonly Repeated?: { readonly Count: number; readonly Since: string }
  readonly Level: "info" | "warning"
}

/** A value that a deploy changed. Values that may be secret are "(hidden)". */
export interface SpecChange {
  readonly Path: string
  readonly Before?: unknown
  readonly After?: unknown
}

export interface ShownEvent extends Statement {
  /** The event's position among the cluster's events. */
  readonly Number: number
  readonly At: string
  readonly Kind: HistoryEvent["Kind"]
  readonly Service?: string
  /** The task's name, such as "web.2". */
  readonly Task?: string
  readonly Node?: string
  /** What a deploy has changed, as long as the cluster has the specs from before and after it. */
  readonly Changes?: ReadonlyArray<SpecChange>
}

/** The response to GET /drydock/history. */
export interface History {
  /** The events, oldest first. */
  readonly Events: ReadonlyArray<ShownEvent>
  /** How many earlier events were left out because of the limit. */
  readonly Omitted: number
  /** In the history of a single service: the revisions to which that service can be rolled back. */
  readonly Revisions?: ReadonlyArray<number>
}

/** A statement in the response to `why`. One with `Depth` 1 is a detail of the last statement with depth 0. */
export interface WhyStatement extends Statement {
  readonly Depth: 0 | 1
  /** In the summary of a service: its condition. */
  readonly State?: ServiceState
  /** The ID of a task that has crashed, whose log may say why. */
  readonly CrashedTask?: string
  /** The ID of the problem whose cause this statement gives. */
  readonly Problem?: string
  /** Whether the statement names something that a simulated cluster cannot judge. */
  readonly IsPlaceholder?: boolean
  /** Whether the statement is an assumption or a warning of `drydock sim FILE`. */
  readonly IsAssumed?: boolean
  /** A published port that a simulation has opened under another number on the user's machine. */
  readonly MovedPort?: { readonly Published: number; readonly Local: number }
}

/** The response to GET /drydock/why/NAME. */
export interface Why {
  readonly Statements: ReadonlyArray<WhyStatement>
  /** The problems that `Statements` describe. */
  readonly Problems: ReadonlyArray<Problem>
}

/** A statement as one sentence. `formatTime` gets an RFC 3339 time; without it, times are left out. */
export function sentence(statement: Statement, formatTime?: (at: string) => string): string {
  const { What, At, By, Because, Repeated } = statement
  const since = Repeated && formatTime ? ` since ${formatTime(Repeated.Since)}` : ""
  return [
    What,
    At && formatTime && `at ${formatTime(At)}`,
    By && `by ${describeActor(By)}`,
    Because && `because ${Because}`,
    Repeated && `(${Repeated.Count} times${since})`,
  ]
    .filter(Boolean)
    .join(" ")
}

/** Describes who made a change, such as "alice from 10.0.0.7 via manager1" or "a docker user on manager1". */
export function describeActor({ Via, Name, Address, Program }: Actor): string {
  const isLocal = Address === undefined || Address === "::1" || Address.startsWith("127.")
  return `${Name ?? describeClient(Program)} ${isLocal ? "on" : `from ${Address} via`} ${Via}`
}

/**
 * Describes a client by its User-Agent. A User-Agent names a tool, so the result must not read like the name of a
 * person.
 */
function describeClient(program: string | undefined): string {
  if (program === undefined) return "a client"
  const [tool = ""] = program.split("/", 1)
  const command = /^(docker|drydock)(-client|-watch)?$/.exec(tool.toLowerCase())?.[1]
  return command ? `a ${command} user` : `a client (${tool})`
}
