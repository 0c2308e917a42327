import type { Operation } from "./history.ts"

/** When an operation was called and when it ended. Without an end its outcome is unknown. */
export type Span = Pick<Operation, "call" | "end">

/** Sequential specification of an object. */
export interface Model<State, Op extends Span = Operation> {
  readonly initial: State
  /**
   * The state after this operation, or undefined if its result is impossible in `state`. An unknown result is always
   * possible.
   */
  step(state: State, operation: Op): State | undefined
  /** Identifies a state. */
  key(state: State): string
  /**
   * Whether an operation with this result changes no state at all: a read, or a compare-and-set that failed. It
   * shortens the search. Being without effect in one state is not enough: a reset of 0 undoes a concurrent write.
   */
  isReadOnly?(operation: Op): boolean
  /** Hints that shorten the search, for objects that never return to a former state. */
  readonly once?: {
    /**
     * The key of the only state in which the operation's result is possible. If its outcome is unknown, that of the
     * state in which it has an effect.
     */
    finds(operation: Op): string | undefined
    /** Key of the state after the operation, if it has an effect. */
    leaves(operation: Op): string | undefined
  }
}

export type CheckResult<Op extends Span = Operation> =
  /** `order` explains every result. Operations with unknown outcome that no other depends on are left out. */
  | { readonly outcome: "linearizable"; readonly order: ReadonlyArray<Op>; readonly steps: number }
  /**
   * No order explains all results. `order` is the longest one that was found. `stuck` are the operations that could
   * have come next if their results had been possible.
   */
  | {
      readonly outcome: "not linearizable"
      readonly order: ReadonlyArray<Op>
      readonly stuck: ReadonlyArray<Op>
      readonly steps: number
    }
  /** The search took too many steps. */
  | { readonly outcome: "undecided"; readonly steps: number }

/**
 * Checks whether some order of the operations agrees with real time and explains every result (Herlihy and Wing,
 * "Linearizability"). The search is by Wing and Gong, "Testing and Verifying Concurrent Objects", with the cache of
 * Lowe, "Testing for Linearizability". `operations`: those of one object, in the order of their calls.
 */
export function checkLinearizable<State, Op extends Span>(
  model: Model<State, Op>,
  operations: ReadonlyArray<Op>,
  steps_max = 200_000,
): CheckResult<Op> {
  return new Search(model, operations, steps_max).run()
}

interface Frame<State> {
  readonly state: State
  /** Indexes of possible next operations: those with a result first. */
  readonly candidates: ReadonlyArray<number>
  tried: number
  /** Index of the operation that led here; -1 at the root. */
  readonly chosen: number
}

interface Next {
  readonly candidates: ReadonlyArray<number>
  /** The indexes of the idle operations (see `idleOperations`) that are not taken yet. */
  readonly idle: ReadonlyArray<number>
  readonly end: number
}

class Search<State, Op extends Span> {
  readonly #model: Model<State, Op>
  readonly #operations: ReadonlyArray<Op>
  readonly #steps_max: number
  readonly #taken: boolean[]
  /** The index before which all operations are taken. */
  #low = 0
  /** Number of operations with a result that are not taken. */
  #open: number
  /** By state: number of operations left that are only possible in it. */
  readonly #needed = new Map<string, number>()
  readonly #idle: ReadonlySet<Op>
  readonly #seen = new Set<string>()
  readonly #stack: Frame<State>[] = []
  #longest: ReadonlyArray<Op> = []
  #stuck: ReadonlyArray<Op> = []
  #steps = 0

  constructor(model: Model<State, Op>, operations: ReadonlyArray<Op>, steps_max: number) {
    this.#model = model
    this.#operations = operations
    this.#steps_max = steps_max
    this.#taken = operations.map(() => false)
    this.#open = operations.filter(({ end }) => end !== undefined).length
    for (const operation of operations) this.#need(operation, 1)
    this.#idle = idleOperations(model, operations)
  }

  run(): CheckResult<Op> {
    this.#enter(this.#model.initial, -1)
    for (let frame = this.#stack.at(-1); frame !== undefined; frame = this.#stack.at(-1)) {
      if (this.#open === 0) return { outcome: "linearizable", order: this.#order(), steps: this.#steps }
      if (this.#steps >= this.#steps_max) return { outcome: "undecided", steps: this.#steps }
      const place = frame.candidates[frame.tried++]
      if (place === undefined) this.#leave(frame)
      else this.#try(frame, place)
    }
    return { outcome: "not linearizable", order: this.#longest, stuck: this.#stuck, steps: this.#steps }
  }

  #try({ state }: Frame<State>, place: number): void {
    const operation = this.#operations[place]
    const next = operation && this.#model.step(state, operation)
    if (operation === undefined || next === undefined) return
    const key = this.#model.key(state)
    const changes = this.#model.key(next) !== key
    // An operation with unknown outcome and no effect need not be taken.
    if (!changes && operation.end === undefined) return
    this.#steps++
    this.#take(place, true)
    const isNeeded = changes && (this.#needed.get(key) ?? 0) > 0
    if (isNeeded || !this.#enter(next, place)) this.#take(place, false)
  }

  /** Returns false if the search failed in this situation before. */
  #enter(state: State, chosen: number): boolean {
    const { candidates, idle, end } = this.#next(state)
    // The candidates, the idle operations and `end` together determine which operations are left.
    const situation = `${this.#model.key(state)} ${end} ${candidates.join()} ${idle.join()}`
    if (this.#seen.has(situation)) return false
    this.#seen.add(situation)
    const readOnly = candidates.find((place) => this.#canTakeAtOnce(state, place))
    this.#stack.push({ state, candidates: readOnly === undefined ? candidates : [readOnly], tried: 0, chosen })
    if (this.#stack.length - 1 >= this.#longest.length) {
      this.#longest = this.#order()
      this.#stuck = this.#at(candidates)
    }
    return true
  }

  /** Whether an operation is read-only and possible now. It can then be taken at once: no order is lost by that. */
  #canTakeAtOnce(state: State, place: number): boolean {
    const operation = this.#operations[place]
    if (operation?.end === undefined || !this.#model.isReadOnly?.(operation)) return false
    return this.#model.step(state, operation) !== undefined
  }

  #leave({ chosen }: Frame<State>): void {
    this.#stack.pop()
    if (chosen >= 0) this.#take(chosen, false)
  }

  #take(place: number, taken: boolean): void {
    const operation = this.#operations[place]
    if (operation === undefined) return
    this.#taken[place] = taken
    if (operation.end !== undefined) this.#open += taken ? -1 : 1
    this.#need(operation, taken ? -1 : 1)
    if (!taken) this.#low = Math.min(this.#low, place)
    else while (this.#taken[this.#low]) this.#low++
  }

  #need(operation: Op, more: number): void {
    const key = operation.end === undefined ? undefined : this.#model.once?.finds(operation)
    if (key !== undefined) this.#needed.set(key, (this.#needed.get(key) ?? 0) + more)
  }

  /** Operations that may come next: no other one ended before their call. All have indexes below `end`. */
  #next(state: State): Next {
    const known: number[] = []
    const unknown: number[] = []
    const idle: number[] = []
    let earliestEnd = Number.POSITIVE_INFINITY
    let place = this.#low
    for (; place < this.#operations.length; place++) {
      const operation = this.#operations[place]
      if (operation === undefined || operation.call > earliestEnd) break
      if (this.#taken[place]) continue
      if (this.#idle.has(operation)) idle.push(place)
      else if (operation.end === undefined) unknown.push(place)
      else {
        known.push(place)
        earliestEnd = Math.min(earliestEnd, operation.end)
      }
    }
    return { candidates: [...known, ...unknown, ...this.#escape(state, known, idle)], idle, end: place }
  }

  /**
   * Chooses an idle operation to try. One is only useful to leave a state in which a known operation is impossible.
   * Prefers one that is only possible in this state.
   */
  #escape(state: State, known: ReadonlyArray<number>, idle: ReadonlyArray<number>): ReadonlyArray<number> {
    const { step, once } = this.#model
    const isStuck = (operation: Op) => once?.finds(operation) === undefined && step(state, operation) === undefined
    if (idle.length === 0 || !this.#at(known).some(isStuck)) return []
    const able = idle.filter((place) => this.#changes(state, place))
    const here = able.find((place) => this.#at([place]).some((operation) => once?.finds(operation) !== undefined))
    const chosen = here ?? able[0]
    return chosen === undefined ? [] : [chosen]
  }

  #changes(state: State, place: number): boolean {
    const operation = this.#operations[place]
    const next = operation && this.#model.step(state, operation)
    return next !== undefined && this.#model.key(next) !== this.#model.key(state)
  }

  #order(): ReadonlyArray<Op> {
    return this.#at(this.#stack.slice(1).map(({ chosen }) => chosen))
  }

  #at(places: ReadonlyArray<number>): ReadonlyArray<Op> {
    return places.flatMap((place) => this.#operations[place] ?? [])
  }
}

/** Operations with unknown outcome whose resulting state no known result requires, not even through others. */
function idleOperations<State, Op extends Span>(
  { once }: Model<State, Op>,
  operations: ReadonlyArray<Op>,
): ReadonlySet<Op> {
  if (once === undefined) return new Set()
  const asked = new Set<string | undefined>()
  for (const operation of operations) if (operation.end !== undefined) asked.add(once.finds(operation))
  const idle = new Set(operations.filter(({ end }) => end === undefined))
  for (let before = -1; before !== idle.size; ) {
    before = idle.size
    for (const operation of idle) {
      const leaves = once.leaves(operation)
      if (leaves !== undefined && !asked.has(leaves)) continue
      idle.delete(operation)
      asked.add(once.finds(operation))
    }
  }
  return idle
}
