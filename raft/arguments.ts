import type { ConfigurationChange } from "./confchange/changes.ts"
import type { RaftInput } from "./io.ts"
import { defaultLimits, defaultTiming, type Limits, type Timing } from "./settings.ts"

/*
 * Checks of the arguments that a driver passes. They throw a TypeError before anything has changed, so the member can
 * continue. Without them, one wrong value would reach the log, and from there every member.
 */

const isId = (id: unknown): boolean => Number.isSafeInteger(id) && Number(id) > 0
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0
const isCommand = (data: unknown): boolean => data instanceof Uint8Array && data.length > 0

function need(isRight: boolean, what: string, given: unknown): void {
  if (!isRight) throw new TypeError(`${what}, not ${typeof given === "object" ? JSON.stringify(given) : String(given)}`)
}

export const checkId = (id: unknown): void => need(isId(id), "a member's id must be a positive integer", id)

export const checkTime = (now: unknown): void => need(Number.isFinite(now), "now must be a number of milliseconds", now)

export const checkCommand = (data: unknown): void =>
  need(isCommand(data), "a command must be a Uint8Array with at least one byte", data)

export function checkCommands(datas: ReadonlyArray<unknown>): void {
  need(Array.isArray(datas) && datas.length > 0, "commands must be a list that is not empty", datas)
  for (const data of datas) checkCommand(data)
}

export function checkInput(input: RaftInput): void {
  switch (input?.type) {
    case "wake":
      break
    case "message":
      checkId(input.from)
      need(typeof input.message?.type === "string", "a message must be a decoded object", input.message)
      break
    case "saved":
    case "save-failed":
      need(isCount(input.ticket), "a ticket must be that of a save", input.ticket)
      break
    case "snapshot":
      need(isCount(input.index), "a snapshot must have the index of an entry", input.index)
      need((input.data as unknown) instanceof Uint8Array, "a snapshot's data must be a Uint8Array", input.data)
      break
    default:
      need(false, "an input must have one of the types of RaftInput", input)
  }
}

const changeTypes: ReadonlyArray<unknown> = [
  ...(["add-voter", "add-learner", "join", "demote", "remove"] satisfies ReadonlyArray<ConfigurationChange["type"]>),
]

export function checkChanges(changes: ReadonlyArray<ConfigurationChange>): void {
  need(Array.isArray(changes) && changes.length > 0, "changes must be a list that is not empty", changes)
  for (const change of changes) {
    need(changeTypes.includes(change?.type), `a change must be one of ${changeTypes.join(", ")}`, change?.type)
    checkId(change.id)
  }
}

const mayBeZero: ReadonlyArray<string> = ["tail_entries", "promotionLag_entries", "saveRetry_ms"]

/** Overrides the defaults with the given settings, after checking them. An undefined setting keeps its default. */
function withGiven<Settings extends object>(defaults: Settings, given: Partial<Settings> = {}): Settings {
  const named = Object.entries(given).filter(([, value]) => value !== undefined)
  for (const [name, value] of named)
    need(Number(value) > 0 || (value === 0 && mayBeZero.includes(name)), `${name} must be a positive number`, value)
  return { ...defaults, ...Object.fromEntries(named) }
}

export const limitsFrom = (given?: Partial<Limits>, defaults = defaultLimits): Limits => withGiven(defaults, given)

export function timingFrom(given?: Partial<Timing>): Timing {
  const timing = withGiven(defaultTiming, given)
  const { heartbeat_ms, election_ms_min, election_ms_max } = timing
  const isOrdered = heartbeat_ms < election_ms_min && election_ms_min <= election_ms_max
  need(isOrdered, "the timing must satisfy heartbeat_ms < election_ms_min <= election_ms_max", timing)
  return timing
}
