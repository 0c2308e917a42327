import type { Run } from "../../../docker/kernel/system.ts"
import { costOf, heap_max, type Interpreter, type InterpreterHost } from "../interpreter.ts"
import { TimeZone } from "../intl.ts"
import { type CFunction, Coroutine, wasm } from "../wasm/coroutine.ts"
import { CallStack, stack_bytes } from "./call-stack.ts"

/** The C interface of quickjs-wasi, as far as it is used. A value of JavaScript is a pointer, which its receiver frees. */
// biome-ignore format: a table
const functions = [
  "_initialize", "wasm_malloc", "wasm_free", "detached", "JS_UpdateStackTop",
  "qjs_init", "qjs_eval", "qjs_compile", "qjs_eval_bytecode", "qjs_call", "qjs_throw", "qjs_execute_pending_job",
  "qjs_set_memory_limit", "qjs_set_max_stack_size", "qjs_set_module_loader", "qjs_set_promise_rejection_handler",
  "qjs_get_allocated_size", "qjs_get_string_len", "qjs_get_undefined", "qjs_get_true", "qjs_get_false", "qjs_get_prop_uint32",
  "qjs_get_exception", "qjs_get_typed_array_buffer", "qjs_get_array_buffer", "qjs_get_runtime_ptr",
  "qjs_new_string", "qjs_new_uint8_array", "qjs_new_host_function",
  "qjs_is_exception", "qjs_is_string", "qjs_is_job_pending", "qjs_free_value", "qjs_free_cstring",
] as const
type Exports = Readonly<Record<(typeof functions)[number], CFunction> & { __stack_pointer: { value: number } }>
export const usedExports = new RegExp(`^(__stack_pointer|${functions.join("|")})$`)

/** The imports that may wait. */
export const suspendingImports = /^host_(call|module_|promise_)/

/** The functions in the array that `lib/internal/bootstrap.cjs` returns. */
const hooks = { main: 0, resolveImport: 1, loadImport: 2, trackRejection: 3 } as const

/** The first megabyte is C's stack, of which only the top is used. The locals of a suspended call go to its bottom. */
const frames_address = 4_096
/** Scripts that run within scripts: each keeps generators of ours on the stack of the surrounding engine. */
const nesting_max = 100
const overflow = 'throw new RangeError("Maximum call stack size exceeded")'
const stripSource = 1 << 4
const encoder = new TextEncoder()
const decoder = new TextDecoder("utf-8", { ignoreBOM: true })

/** One JavaScript program: an engine with a memory of its own. */
export class QuickJs implements Interpreter {
  readonly #host: InterpreterHost
  readonly #vm: Coroutine<Exports>
  readonly #c: Exports
  readonly #stack: CallStack
  #hooks = 0
  #nesting = 0
  #zone = new TimeZone()
  /** Until `lib/internal/context.cjs` has to see each. */
  #runsAllJobs = true
  /** Room for results that are passed by pointer. */
  #scratch = 0

  /** Without a snapshot it is for the build: see `initialise`. */
  constructor(module: object, host: InterpreterHost, snapshot?: Uint8Array) {
    this.#host = host
    this.#vm = new Coroutine<Exports>(
      module,
      (vm) => this.#imports(vm),
      host.preempted,
      () => this.#stack.extend(),
    )
    this.#stack = new CallStack(this.#vm)
    this.#c = this.#vm.exports
    if (snapshot === undefined) return
    this.#scratch = this.#vm.restore(snapshot)
    this.#hooks = this.#vm.word(this.#scratch)
  }

  get memory(): number {
    return this.#c.qjs_get_allocated_size()
  }

  *main(): Run<void> {
    this.#check(yield* this.#stack.run(this.#hook(hooks.main)))
  }

  initialise(): void {
    const c = this.#c
    c._initialize()
    c.qjs_init()
    c.qjs_set_module_loader(1)
    c.qjs_set_promise_rejection_handler(1)
    c.qjs_set_max_stack_size(stack_bytes)
    // Above `heap_max`, so that the kernel ends a program before an allocation fails.
    c.qjs_set_memory_limit(2 * heap_max)
    this.#scratch = c.wasm_malloc(16)
    this.#vm.exports.frames.value = frames_address
  }

  /** The bytecode of a script. */
  *compile(source: string, file: string): Run<Uint8Array> {
    const code = encoder.encode(source)
    const args = [this.#put(code), code.length, this.#put(encoder.encode(file)), 0, stripSource, this.#scratch]
    const at = yield* this.#vm.call(this.#c.qjs_compile, ...args)
    if (at === 0) throw new Error(`${file}: ${this.#text(this.#c.qjs_get_exception())}`)
    return this.#vm.bytes.slice(at, at + this.#vm.word(this.#scratch))
  }

  /** Calls a function that is given as bytecode with the host's function, and returns the snapshot from which all programs start. */
  *bootstrap(bytecode: Uint8Array): Run<Uint8Array> {
    const fresh = this.#vm.bytes.slice()
    this.initialise()
    const host = this.#c.qjs_new_host_function(this.#put(encoder.encode("host")), 4, 0)
    this.#hooks = this.#check(yield* this.#call(this.#check(yield* this.#evaluate(bytecode)), [host]))
    this.#vm.setWords(this.#scratch, this.#hooks)
    return this.#vm.snapshot(fresh, this.#scratch)
  }

  #imports(vm: Coroutine<Exports>): Readonly<Record<string, CFunction>> {
    const nameAt = (address: number) => this.#value(decoder.decode(vm.cString(address)))
    const truth = (flag: number) => (flag ? this.#c.qjs_get_true() : this.#c.qjs_get_false())
    const badDescriptor = () => 8
    return {
      host_call: vm.suspending((_name, _length, _this, count, args) =>
        this.#hostCall(Array.from({ length: count }, (_, at) => vm.word(args + 4 * at))),
      ),
      host_module_normalize: vm.suspending((from, name) =>
        this.#textOfHook(hooks.resolveImport, this.#scratch, nameAt(name), nameAt(from)),
      ),
      host_module_load: vm.suspending((name, length) => this.#textOfHook(hooks.loadImport, length, nameAt(name))),
      host_promise_rejection: vm.suspending((promise, reason, isHandled) =>
        this.#rejected(promise, reason, truth(isHandled)),
      ),
      host_get_timezone_offset: (high, low) => {
        vm.exports.fuel.value -= 200
        return this.#zone.offsetAt((high * 2 ** 32 + (low >>> 0)) * 1_000)
      },
      host_interrupt: () => 0,
      clock_time_get: (_clock, _precision, at) => {
        // Whoever watches the clock in a loop sees it move soon.
        vm.exports.fuel.value -= 2_000
        vm.view.setBigUint64(at, BigInt(Math.floor(this.#host.now())) * 1_000_000n, true)
        return 0
      },
      random_get: () => 0,
      fd_write: badDescriptor,
      fd_close: badDescriptor,
      fd_fdstat_get: badDescriptor,
      fd_seek: badDescriptor,
    }
  }

  /** `host("jobs")`, `host("job")`, `host("stop jobs")`, `host("zone", name)`, `host("bytecode", bytes)`, `host("script" or "module", source, file)`, or `host(systemCall, data)`. */
  *#hostCall([first = 0, second, third]: ReadonlyArray<number>): Run<number> {
    const c = this.#c
    const request = this.#text(first)
    const data = second === undefined ? new Uint8Array() : this.#bytes(second)
    if (request === "zone") {
      this.#zone = new TimeZone(decoder.decode(data))
      this.#vm.charge(costOf(data))
      return this.#value(this.#zone.name)
    }
    if (request === "stop jobs") this.#runsAllJobs = false
    if (/^(jobs?|stop jobs)$/.test(request)) {
      for (let more = request !== "stop jobs"; more && c.qjs_is_job_pending(); more = this.#runsAllJobs) {
        this.#vm.charge(100)
        if ((yield* this.#vm.call(c.qjs_execute_pending_job)) < 0) return c.qjs_throw(c.qjs_get_exception())
      }
      return c.qjs_get_undefined()
    }
    if (request === "bytecode" || request === "script" || request === "module")
      return yield* this.#nesting < nesting_max
        ? this.#evaluate(data, third === undefined ? undefined : this.#bytes(third), request === "module")
        : this.#evaluate(encoder.encode(overflow), encoder.encode("node:vm"))
    const result = yield* this.#host.systemCall(request, data)
    this.#vm.charge(costOf(request, data, result))
    return this.#value(result)
  }

  /** Source with the name of its file, or bytecode. */
  *#evaluate(code: Uint8Array, file?: Uint8Array, isModule = false): Run<number> {
    const c = this.#c
    const [at, name] = [this.#put(code), file ? this.#put(file) : 0]
    this.#nesting++
    const result = yield* this.#vm.call(
      file ? c.qjs_eval : c.qjs_eval_bytecode,
      at,
      code.length,
      name,
      Number(isModule),
    )
    this.#nesting--
    c.wasm_free(at)
    c.wasm_free(name)
    return result
  }

  *#rejected(...args: ReadonlyArray<number>): Run<number> {
    return this.#c.qjs_free_value(yield* this.#hook(hooks.trackRejection, ...args))
  }

  /** A hook's result as a C string, with its length at `length`; 0 if it threw. */
  *#textOfHook(index: number, length: number, ...args: ReadonlyArray<number>): Run<number> {
    const value = yield* this.#hook(index, ...args)
    if (this.#c.qjs_is_exception(value)) return 0
    const bytes = this.#bytes(value)
    this.#c.qjs_free_value(value)
    this.#vm.setWords(length, bytes.length)
    return this.#put(bytes)
  }

  #hook(index: number, ...args: ReadonlyArray<number>): Run<number> {
    return this.#call(this.#c.qjs_get_prop_uint32(this.#hooks, index), args)
  }

  /** It frees the function and its arguments. */
  *#call(callee: number, args: ReadonlyArray<number>): Run<number> {
    const c = this.#c
    const list = this.#put(new Uint8Array(Uint32Array.from(args).buffer))
    const result = yield* this.#vm.call(c.qjs_call, callee, callee, args.length, list)
    for (const value of [callee, ...args]) c.qjs_free_value(value)
    c.wasm_free(list)
    return result
  }

  #check(value: number): number {
    if (this.#c.qjs_is_exception(value)) throw new wasm.RuntimeError(this.#text(this.#c.qjs_get_exception()))
    return value
  }

  /** Only for primitives and the engine's errors: no code of the program may run outside `Coroutine.call`. */
  #text(value: number): string {
    return decoder.decode(this.#utf8(value))
  }

  #utf8(value: number): Uint8Array {
    const at = this.#c.qjs_get_string_len(value, this.#scratch)
    if (at === 0) throw new wasm.RuntimeError("out of memory")
    const bytes = this.#vm.bytes.slice(at, at + this.#vm.word(this.#scratch))
    this.#c.qjs_free_cstring(at)
    return bytes
  }

  /** A copy of a typed array, or of a string in UTF-8. */
  #bytes(value: number): Uint8Array {
    const [c, vm, scratch] = [this.#c, this.#vm, this.#scratch]
    if (c.qjs_is_string(value)) return this.#utf8(value)
    const buffer = this.#check(c.qjs_get_typed_array_buffer(value, scratch, scratch + 4, scratch + 8))
    const at = c.qjs_get_array_buffer(buffer, scratch + 8) + vm.word(scratch)
    c.qjs_free_value(buffer)
    return vm.bytes.slice(at, at + vm.word(scratch + 4))
  }

  #value(given: string | Uint8Array): number {
    const bytes = typeof given === "string" ? encoder.encode(given) : given
    const at = this.#put(bytes)
    const value = (typeof given === "string" ? this.#c.qjs_new_string : this.#c.qjs_new_uint8_array)(at, bytes.length)
    this.#c.wasm_free(at)
    return value
  }

  /** Copies bytes into its memory, with a zero after them. */
  #put(data: Uint8Array): number {
    const at = this.#c.wasm_malloc(data.length + 1)
    if (at === 0) throw new wasm.RuntimeError("out of memory")
    const { bytes } = this.#vm
    bytes.set(data, at)
    bytes[at + data.length] = 0
    return at
  }
}
