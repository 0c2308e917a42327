import type { Run } from "../../../docker/kernel/system.ts"
import { type CFunction, type Coroutine, wasm } from "../wasm/coroutine.ts"

type Exports = { readonly __stack_pointer: { value: number } } & Readonly<
  Record<"wasm_malloc" | "wasm_free" | "qjs_get_runtime_ptr" | "JS_UpdateStackTop" | "detached", CFunction>
>

/** What QuickJS may use of a segment: the stack of the surrounding engine has room for those calls. */
export const stack_bytes = 96 * 1_024
/** From there on a call of JavaScript gets the next segment. The rest is for the recursions of C, as those of the parser and of JSON. */
const calls_bytes = 48 * 1_024
/** With room for what C uses without asking. */
const segment_bytes = stack_bytes + 32 * 1_024
/** About 12,000 calls. */
const segments_max = 64
/** Fuel for suspending and resuming the calls of a segment. */
const switch_fuel = 5_000

/** A wish that only suspends the calls around it. */
const unwind = Number.NEGATIVE_INFINITY

/** QuickJS's stack, in segments that are allocated as a recursion needs them (see `wasm/detach.ts`). It ends at the same depth everywhere. */
export class CallStack {
  readonly #vm: Coroutine<Exports>
  /** Where each segment begins: stacks grow downwards. */
  readonly #tops: Array<number>

  constructor(vm: Coroutine<Exports>) {
    this.#vm = vm
    this.#tops = [vm.exports.__stack_pointer.value]
  }

  /** Runs the program's outermost call. */
  *run<A>(call: Run<A>): Run<A> {
    this.#enter()
    for (let step = call.next(); ; step = call.next()) {
      if (step.done) return step.value
      if (step.value !== unwind) yield step.value
    }
  }

  /** Makes a call that was detached. */
  *extend(): Run<void> {
    const c = this.#vm.exports
    yield unwind
    const [pointer, segment] = [c.__stack_pointer.value, c.wasm_malloc(segment_bytes)]
    if (segment === 0) throw new wasm.RuntimeError("out of memory")
    this.#vm.charge(switch_fuel)
    this.#tops.push(segment + segment_bytes)
    this.#enter()
    yield* this.#vm.call(c.detached)
    this.#tops.pop()
    this.#enter()
    c.__stack_pointer.value = pointer
    c.wasm_free(segment)
  }

  /** The last segment has no floor: at its end QuickJS throws a RangeError. */
  #enter(): void {
    const c = this.#vm.exports
    const top = (this.#tops.at(-1) ?? 0) & ~15
    c.__stack_pointer.value = top
    c.JS_UpdateStackTop(c.qjs_get_runtime_ptr())
    this.#vm.floor = this.#tops.length < segments_max ? top - calls_bytes : 0
  }
}
