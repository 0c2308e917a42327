// Judges the history of a workload. Each function returns what is wrong, with the events that show it, or undefined.
import { counted } from "../../../core/counted.ts"
import { shortened, shownLine } from "../../../core/shown-text.ts"
import { offset } from "../property/target.ts"
import { type AnsweredCall, type CallCounts, isAnswered, type WorkloadHistory } from "./history.ts"

const faults_max = 6
const value_max = 60

const answeredLists = ({ calls }: WorkloadHistory): ReadonlyArray<AnsweredCall> =>
  calls.filter(isAnswered).filter(({ action }) => action.type === "list")

/** Finds an acknowledged value that a last read lacks, or else a listed value that should not be there. */
export function findLostWrite(history: WorkloadHistory): string | undefined {
  for (const read of history.lastReads) {
    const gap = describeGap(history, read, "is missing after the recovery")
    if (gap !== undefined) return gap
  }
  return findUnexpectedValue(history)
}

/** Finds a read that lacks a value which was acknowledged before that read began. */
export function findStaleRead(history: WorkloadHistory): string | undefined {
  for (const read of answeredLists(history)) {
    const gap = describeGap(history, read, "is missing from a later read")
    if (gap !== undefined) return gap
  }
  return undefined
}

function describeGap(history: WorkloadHistory, read: AnsweredCall, predicate: string): string | undefined {
  const [value = "", ...others] = history.missingFrom(read)
  const add = history.acknowledged.get(value)
  if (add === undefined) return undefined

  const more =
    others.length > 0 ? `, as ${others.length > 1 ? "are" : "is"} ${counted(others.length, "later one")}` : ""
  const listed = `listed ${counted(read.result.values.size, "value")}, without ${value}`
  return [
    `the acknowledged value ${value} ${predicate}${more}`,
    ...timeline(history, add, `acknowledged ${value}`, read, listed),
    ...describeUnsentValue(history, read),
  ].join("\n  ")
}

/** A value only seems to be missing if the list has it in another form, such as a whole row. */
function describeUnsentValue({ calls, initial }: WorkloadHistory, read: AnsweredCall): ReadonlyArray<string> {
  const sent = new Set(calls.flatMap(({ action }) => (action.type === "add" ? action.value : [])))
  const unsent = [...read.result.values].find((value) => !sent.has(value) && !initial.has(value))
  if (unsent === undefined) return []
  return [`That list has ${quote(unsent)}, which no client has sent. List each value just as it was added.`]
}

const quote = (value: string): string => shownLine(shortened(JSON.stringify(value), value_max))

function findUnexpectedValue(history: WorkloadHistory): string | undefined {
  const adds = new Map(history.calls.flatMap((call) => (call.action.type === "add" ? [[call.action.value, call]] : [])))
  for (const read of answeredLists(history)) {
    for (const value of read.result.values) {
      if (history.initial.has(value)) continue
      const add = adds.get(value)
      if (add === undefined || add.call > read.end) {
        const quoted = quote(value)
        return `the value ${quoted} was listed, although no client had sent it\n  ${lineOf(read, `listed ${quoted}`)}`
      }
      if (isAnswered(add) && add.result.isRefusal) {
        const events = timeline(history, add, `refused ${value}`, read, `listed ${value}`)
        const advice = "If such a write may still take effect, report its outcome as unknown."
        return [`the value ${value} was listed, although it was refused`, ...events, advice].join("\n  ")
      }
    }
  }
  return undefined
}

const lineOf = ({ result }: AnsweredCall, words: string): string => `${offset(result.at_ms)} ${result.by} ${words}`

/** The answers to an add and to a read, with the faults between them and the last fault before. */
function timeline(
  { faults }: WorkloadHistory,
  add: AnsweredCall,
  addWords: string,
  read: AnsweredCall,
  readWords: string,
): ReadonlyArray<string> {
  const linesOf = (some: typeof faults): Array<string> => some.map(({ at_ms, words }) => `${offset(at_ms)} ${words}`)
  const before = linesOf(faults.filter(({ after }) => after < Math.min(add.end, read.end))).slice(-1)
  if (read.end < add.end) return [...before, lineOf(read, readWords), lineOf(add, addWords)]

  const between = linesOf(faults.filter(({ after }) => after >= add.end && after < read.end))
  const rest = between.length > faults_max ? [`... ${counted(between.length - faults_max, "more fault")}`] : []
  return [...before, lineOf(add, addWords), ...between.slice(0, faults_max), ...rest, lineOf(read, readWords)]
}

/** The calls of some runs, by the nouns under which a summary counts them. */
export function countCalls(runs: ReadonlyArray<CallCounts>): Readonly<Record<string, number>> {
  const total = (name: keyof CallCounts): number => runs.reduce((sum, counts) => sum + counts[name], 0)
  return {
    "acknowledged write": total("acknowledged"),
    "refused write": total("refused"),
    "unknown write": total("unknown"),
    read: total("reads"),
  }
}
