import type { Run } from "../../../docker/kernel/system.ts"

/** What is used of WebAssembly, whose types come only with those of a browser. */
export const { WebAssembly: wasm } = globalThis as unknown as {
  readonly WebAssembly: {
    readonly Module: {
      new (code: Uint8Array): object
      imports(module: object): ReadonlyArray<{ readonly name: string }>
    }
    compile(code: Uint8Array): Promise<object>
    readonly Instance: new (module: object, imports: object) => { readonly exports: unknown }
    readonly RuntimeError: new (message: string) => Error
  }
}

/** The memory of a module, and what `asyncify.ts` has added to it. */
interface Controls {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number }
  readonly frames: { value: number }
  readonly fuel: { value: number }
  readonly floor: { value: number }
  toggleState(): void
  getState(): number
}

/** A function of C: all its arguments are numbers or pointers. */
export type CFunction = (...args: Array<number>) => number

/** Fuel of one time slice. */
const slice = 200_000
const unlimited = 2 ** 30
const wasmPage = 65_536
const imagePage = 4_096

/** An instance of an asyncified module, whose calls are generators: they wait as a simulated process does. */
export class Coroutine<Exports> {
  readonly exports: Exports & Controls
  readonly #preempted: (locals: Uint8Array) => Run<void>
  /** What is left of the time slice. The module has it only within `call`, so that other calls are never suspended. */
  #fuel = slice
  /** The import that has begun to wait, and its first wish. */
  #waiting: readonly [Run<number>, ReturnType<Run<number>["next"]>] | undefined
  #result = 0
  readonly #detached: ((locals: Uint8Array) => Run<void>) | undefined
  /** See `detach.ts`. Like the fuel, the module has it only within `call`. */
  floor = 0

  /** `imports` by name; all others trap. `preempted` is run after each time slice, `detached` for a call below the floor. */
  constructor(
    module: object,
    imports: (self: Coroutine<Exports>) => Readonly<Record<string, CFunction>>,
    preempted: (locals: Uint8Array) => Run<void>,
    detached?: (locals: Uint8Array) => Run<void>,
  ) {
    const trap = (name: string) => () => {
      throw new wasm.RuntimeError(`${name} is not available`)
    }
    const env = {
      ...Object.fromEntries(wasm.Module.imports(module).map(({ name }) => [name, trap(name)])),
      ...imports(this),
    }
    this.exports = new wasm.Instance(module, { env, wasi_snapshot_preview1: env }).exports as Exports & Controls
    this.exports.fuel.value = unlimited
    this.#preempted = preempted
    this.#detached = detached
  }

  /** Valid until the module is called again: its memory may move. */
  get bytes(): Uint8Array {
    return new Uint8Array(this.exports.memory.buffer)
  }

  get view(): DataView {
    return new DataView(this.exports.memory.buffer)
  }

  word(address: number): number {
    return this.view.getUint32(address, true)
  }

  setWords(address: number, ...words: ReadonlyArray<number>): void {
    const { view } = this
    for (const [at, word] of words.entries()) view.setUint32(address + 4 * at, word, true)
  }

  /** A C string without its end. */
  cString(address: number): Uint8Array {
    return this.bytes.subarray(address, this.bytes.indexOf(0, address))
  }

  /** Counts work that was done for the module outside of it. */
  charge(fuel: number): void {
    this.#fuel -= fuel
  }

  /** Calls an export. Calls may be nested: each keeps its own frames while it is suspended. */
  *call(exported: CFunction, ...args: ReadonlyArray<number>): Run<number> {
    const { frames, floor, getState, toggleState } = this.exports
    const base = frames.value
    for (;;) {
      this.#giveFuel()
      const result = exported(...args)
      const isDetached = floor.value < 0
      this.#takeFuel()
      if (getState() === 0) return result
      toggleState()
      const locals = this.bytes.slice(base, frames.value)
      frames.value = base
      const waiting = this.#waiting
      this.#waiting = undefined
      if (waiting) {
        yield waiting[1].value
        this.#result = yield* waiting[0]
      } else if (isDetached && this.#detached) yield* this.#detached(locals)
      else {
        for (; this.#fuel < slice / 2; this.#fuel += slice) yield* this.#preempted(locals)
      }
      this.bytes.set(locals, base)
      frames.value = base + locals.length
      toggleState()
    }
  }

  /** An import that may wait. The stack is unwound only if it does. */
  suspending(run: (...args: Array<number>) => Run<number>): CFunction {
    return (...args) => {
      const { getState, toggleState } = this.exports
      if (getState() !== 0) {
        toggleState()
        return this.#result
      }
      this.#takeFuel()
      const running = run(...args)
      const first = running.next()
      this.#giveFuel()
      if (first.done) return first.value
      this.#waiting = [running, first]
      toggleState()
      return 0
    }
  }

  #giveFuel(): void {
    this.exports.fuel.value = this.#fuel
    this.exports.floor.value = this.floor
  }

  #takeFuel(): void {
    this.exports.floor.value = 0
    this.#fuel = this.exports.fuel.value
    this.exports.fuel.value = unlimited
  }

  growTo(bytes: number): void {
    const missing = bytes - this.exports.memory.buffer.byteLength
    if (missing > 0) this.exports.memory.grow(Math.ceil(missing / wasmPage))
  }

  /** Its memory between two calls, as the pages in which it differs from a fresh instance's, with a pointer of the caller's. */
  snapshot(fresh: Uint8Array, root: number): Uint8Array {
    const { bytes } = this
    const words = (...values: ReadonlyArray<number>) => new Uint8Array(Uint32Array.from(values).buffer)
    const parts: Array<Uint8Array> = [words(bytes.length, this.exports.frames.value, root)]
    for (let at = 0; at < bytes.length; at += imagePage) {
      const page = bytes.subarray(at, at + imagePage)
      const before = at < fresh.length ? fresh.subarray(at, at + imagePage) : new Uint8Array(imagePage)
      if (Buffer.compare(page, before) !== 0) parts.push(words(at), page)
    }
    return Buffer.concat(parts)
  }

  /** Returns the snapshot's pointer. */
  restore(snapshot: Uint8Array): number {
    const view = new DataView(snapshot.buffer, snapshot.byteOffset)
    this.growTo(view.getUint32(0, true))
    this.exports.frames.value = view.getUint32(4, true)
    const { bytes } = this
    for (let at = 16; at < snapshot.length; at += imagePage + 4)
      bytes.set(snapshot.subarray(at, at + imagePage), view.getUint32(at - 4, true))
    return view.getUint32(8, true)
  }
}
