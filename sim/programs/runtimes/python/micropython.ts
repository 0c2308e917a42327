import type { Run } from "../../../docker/kernel/system.ts"
import { costOf, heap_max, type Interpreter, type InterpreterHost } from "../interpreter.ts"
import { type CFunction, Coroutine, wasm } from "../wasm/coroutine.ts"

/** The C interface of MicroPython's port to WebAssembly, and Emscripten's, as far as they are used. */
type Exports = { readonly __indirect_function_table: { get(index: number): CFunction } } & Readonly<
  Record<
    | (
        | "__wasm_call_ctors"
        | "malloc"
        | "setThrew"
        | "proxy_c_init"
        | "mp_sched_keyboard_interrupt"
        | "_emscripten_stack_restore"
      )
    | `mp_js_${"init" | "do_exec"}`
    | `emscripten_stack_${"init" | "get_current"}`
    | "detached",
    CFunction
  >
>

/** The imports that may wait. */
export const suspendingImports = /^(invoke_|calln$|fd_write$)/

/** The port refuses by itself to add more than 128 MB to its heap. Without that bound it asks for the memory, and the kernel gets to know. */
export function patched(module: Buffer): Buffer {
  const [bound, none] = [Buffer.from("080041808080c0000b", "hex"), Buffer.from("080041ffffffff070b", "hex")]
  const at = module.indexOf(bound)
  if (at < 0 || module.lastIndexOf(bound) !== at)
    throw new Error("this release of MicroPython bounds its heap in another way")
  return Buffer.concat([module.subarray(0, at), none, module.subarray(at + bound.length)])
}

/** Of a value that the port passes as three words: its kind, and its content. */
const kinds = { exception: 2 ** 32 - 1, integer: 3, object: 7 }
/** Offsets in a block of its memory that a snapshot keeps: room for a value, and the addresses that `#collect` and `#deeper` need. */
const block = { value: 0, depth: 12, roots: 16, bounds: 20, size: 24 }
/** Room for the locals of a suspended call. */
const frames_bytes = 2 ** 20
const roots_bytes = 128 * 1_024
/** Python's own stack, for its variables. */
const stack_words = 64 * 1_024
/** What the port allows of C's stack, and from where on a call is detached: see `wasm/detach.ts`. About 1,000 calls in all. */
const [segment_bytes, calls_bytes, segments_max] = [32_768, 24_576, 9]
const longjmp = Symbol("longjmp")

/** One Python program: an interpreter with a memory of its own. Its module `js` has nothing but the system call. */
export class MicroPython implements Interpreter {
  readonly #host: InterpreterHost
  readonly #vm: Coroutine<Exports>
  readonly #c: Exports
  #block = 0
  /** Of the last system call, until the program has made room for it. */
  #result: Uint8Array = new Uint8Array()
  /** The stack pointers of suspended `invoke` calls, the outermost last. */
  #invocations: Array<number> = []
  /** The locals of the calls that wait for a detached one. */
  readonly #callers: Array<Uint8Array> = []
  #runsProgram = false
  #slices = 0
  /** The most memory that it has asked for. */
  #wanted = 0
  #probe = (): void => {}

  /** Without a snapshot it is for the build: see `bootstrap`. */
  constructor(module: object, host: InterpreterHost, snapshot?: Uint8Array) {
    this.#host = host
    this.#vm = new Coroutine<Exports>(
      module,
      (vm) => this.#imports(vm),
      (locals) => this.#preempted(locals),
      (locals) => this.#deeper(locals),
    )
    this.#c = this.#vm.exports
    this.#c.emscripten_stack_init()
    if (snapshot) this.#block = this.#vm.restore(snapshot)
  }

  /** Its heap grows by doubling, and begins with much that is never touched. */
  get memory(): number {
    return Math.max(4 * 2 ** 20, Math.max(this.#wanted, this.#vm.bytes.length) - 16 * 2 ** 20)
  }

  main(): Run<number> {
    this.#runsProgram = true
    this.#c._emscripten_stack_restore(this.#top)
    this.#enterSegment()
    return this.#run("main()")
  }

  /** Runs `lib/_boot.py`, and returns the snapshot from which all programs start. */
  *bootstrap(source: string): Run<Uint8Array> {
    const [c, vm] = [this.#c, this.#vm]
    const fresh = vm.bytes.slice()
    c.__wasm_call_ctors()
    this.#block = c.malloc(block.size)
    vm.exports.frames.value = c.malloc(frames_bytes)
    c.mp_js_init(stack_words, 2 ** 21)
    c.proxy_c_init()
    yield* this.#run(
      `import js, uctypes\nroots = bytearray(${roots_bytes})\nuctypes.bytearray_at(${this.#block + block.roots}, 4)[:] = uctypes.addressof(roots).to_bytes(4, "little")`,
    )
    vm.setWords(this.#block + block.depth, this.#findDepth())
    yield* this.#run(source)
    this.#moveStack()
    return vm.snapshot(fresh, this.#block)
  }

  /** The port has the top of C's stack in one static word, and how much of it may be used in the next. */
  #moveStack(): void {
    const [c, vm] = [this.#c, this.#vm]
    const top = c.emscripten_stack_get_current()
    const [address, other] = Array.from({ length: this.#block >> 2 }, (_, at) => 4 * at).filter(
      (at) => at > top && Math.abs(vm.word(at) - top) < 256 && vm.word(at + 4) === segment_bytes,
    )
    if (address === undefined || other !== undefined)
      throw new Error("this release of MicroPython bounds its stack in another way")
    const bytes = segments_max * calls_bytes + 2 * segment_bytes
    vm.setWords(address, (c.malloc(bytes) + bytes) & ~15)
    vm.setWords(this.#block + block.bounds, address)
  }

  get #top(): number {
    return this.#vm.word(this.#vm.word(this.#block + block.bounds))
  }

  /** The last segment has no floor: at its end the port raises an error. */
  #enterSegment(): void {
    const { length } = this.#callers
    this.#vm.setWords(this.#vm.word(this.#block + block.bounds) + 4, length * calls_bytes + segment_bytes)
    this.#vm.floor = length + 1 < segments_max ? this.#top - (length + 1) * calls_bytes : 0
  }

  /** No longjmp leaves a detached call: the interpreter's main function returns its exceptions. */
  *#deeper(locals: Uint8Array): Run<void> {
    const invocations = this.#invocations
    this.#invocations = []
    this.#callers.push(locals)
    this.#enterSegment()
    this.#vm.charge(5_000)
    yield* this.#vm.call(this.#c.detached)
    this.#callers.pop()
    this.#enterSegment()
    this.#invocations = invocations
  }

  /** The address of the port's `external_call_depth`: the static word that counts along when calls are nested. */
  #findDepth(): number {
    let candidates = Array.from({ length: this.#block >> 2 }, (_, at) => 4 * at)
    let depth = 0
    this.#probe = () => {
      candidates = candidates.filter((address) => this.#vm.word(address) === depth)
      if (++depth < 4) this.#c.mp_js_do_exec(...this.#put("js.call()"))
    }
    this.#probe()
    const [address, other] = candidates.filter((one) => this.#vm.word(one) === 0)
    if (address === undefined || other !== undefined)
      throw new Error("this release of MicroPython counts its calls in another way")
    return address
  }

  /**
   * The port collects garbage only when its outermost call ends, since it cannot see WebAssembly's locals. A suspended call has saved them: they
   * and its stack are copied to where the collector looks, and an empty call passes for the outermost.
   */
  #collect(locals: Uint8Array): void {
    const [c, vm] = [this.#c, this.#vm]
    const [depth = 0, roots = 0] = [block.depth, block.roots].map((offset) => vm.word(this.#block + offset))
    const held = Buffer.concat([
      vm.bytes.subarray(c.emscripten_stack_get_current(), this.#top),
      ...this.#callers,
      locals,
    ])
    if (held.length > roots_bytes) return
    vm.bytes.fill(0, roots, roots + roots_bytes).set(held, roots)
    const [before, invocations] = [vm.word(depth), this.#invocations]
    this.#invocations = []
    vm.setWords(depth, 0)
    c.mp_js_do_exec(this.#block, 0, this.#block)
    vm.setWords(depth, before)
    this.#invocations = invocations
  }

  *#preempted(locals: Uint8Array): Run<void> {
    // The calls of the build end, and collect by themselves: one collection within another would never end.
    if (this.#runsProgram && ++this.#slices >= this.memory / 2 ** 21) {
      this.#slices = 0
      this.#collect(locals)
    }
    yield* this.#host.preempted()
    if ((yield* this.#host.systemCall('["interrupted"]', new Uint8Array())) === "=true")
      this.#c.mp_sched_keyboard_interrupt()
  }

  #imports(vm: Coroutine<Exports>): Readonly<Record<string, CFunction>> {
    const functions: Array<CFunction> = []
    // Emscripten's setjmp: a call out of which C may jump goes through JavaScript.
    const invoke: CFunction = (index, a, b, c, d, e) => {
      const stack = this.#invocations.pop() ?? this.#c.emscripten_stack_get_current()
      functions[index] ??= this.#c.__indirect_function_table.get(index)
      try {
        const result = functions[index](a, b, c, d, e)
        if (vm.exports.getState() !== 0) this.#invocations.push(stack)
        return result
      } catch (error) {
        if (error !== longjmp) throw error
        this.#c._emscripten_stack_restore(stack)
        vm.exports.fuel.value -= 2_000
        return this.#c.setThrew(1, 0)
      }
    }
    const answer = (out: number, kind: number, content: number): number => {
      vm.setWords(out, kind, content)
      return 1
    }
    const noEntry = () => -44
    return {
      ...Object.fromEntries(
        "i ii iii iiii iiiii iiiiii v vi vii viii viiii".split(" ").map((type) => [`invoke_${type}`, invoke]),
      ),
      _emscripten_throw_longjmp: () => {
        throw longjmp
      },
      emscripten_resize_heap: (bytes) => {
        this.#wanted = Math.max(this.#wanted, bytes >>> 0)
        if (this.memory > heap_max) return 0
        vm.growTo(bytes)
        return 1
      },
      lookup_attr: (_object, name, out) =>
        Buffer.from(vm.cString(name)).toString() === "call" ? answer(out, kinds.object, 2) : 0,
      call0: (_callee, out) => {
        this.#probe()
        return answer(out, kinds.integer, 0)
      },
      call1: (_callee, _via, value, out) => {
        vm.bytes.set(this.#result, vm.word(value + 4))
        return answer(out, kinds.integer, 0)
      },
      calln: vm.suspending((_callee, _via, _count, values, out) => this.#systemCall(values, out)),
      fd_write: vm.suspending((fd, vector, _count, out) => this.#print(fd, vector, out)),
      mp_js_ticks_ms: this.#host.now,
      mp_js_time_ms: this.#host.now,
      mp_js_random_u32: () => 1,
      proxy_js_free_obj: () => 0,
      __syscall_stat64: noEntry,
      __syscall_openat: noEntry,
    }
  }

  #slice(address: number, length: number): Uint8Array {
    return this.#vm.bytes.slice(this.#vm.word(address), this.#vm.word(address) + this.#vm.word(length))
  }

  /** `js.call(request, address, length)` gives the length of the result, which `js.call(address)` then fetches. Bytes come after "b". */
  *#systemCall(values: number, out: number): Run<number> {
    const [request, data] = [this.#slice(values + 8, values + 4), this.#slice(values + 16, values + 28)]
    const result = yield* this.#host.systemCall(Buffer.from(request).toString(), data)
    this.#result = typeof result === "string" ? Buffer.from(result) : Buffer.concat([Buffer.from("b"), result])
    this.#vm.charge(costOf(request, data, result))
    this.#vm.setWords(out, kinds.integer, this.#result.length)
    return 0
  }

  *#print(fd: number, vector: number, out: number): Run<number> {
    const data = this.#slice(vector, vector + 4)
    yield* this.#host.systemCall(`["print",${fd}]`, data)
    this.#vm.charge(costOf(data))
    this.#vm.setWords(out, data.length)
    return 0
  }

  *#run(source: string): Run<number> {
    yield* this.#vm.call(this.#c.mp_js_do_exec, ...this.#put(source))
    if (this.#vm.word(this.#block) !== kinds.exception) return 0
    throw new wasm.RuntimeError(Buffer.from(this.#slice(this.#block + 8, this.#block + 4)).toString())
  }

  /** The arguments of `mp_js_do_exec`. */
  #put(source: string): ReadonlyArray<number> {
    const bytes = Buffer.from(source)
    const at = this.#c.malloc(bytes.length)
    this.#vm.bytes.set(bytes, at)
    return [at, bytes.length, this.#block + block.value]
  }
}
