/*
 * Rewrites a WebAssembly module, at build time, so that a call of it can be suspended and resumed (the technique of Binaryen's Asyncify), and so
 * that it suspends by itself when it has used up its fuel. `coroutine.ts` drives the result. It gets three globals:
 *
 * - `state` is 1 while the stack is unwound or rewound. After each call that may suspend, a *site*, a function that finds it set saves its locals and
 *   returns. A function that finds it set at its entry restores them and branches to that site.
 * - `frames` is the end of the saved locals in memory.
 * - `fuel` is counted down by each round of a loop and by bytes that are copied.
 */
import {
  appended,
  decodeFunction,
  decodeModule,
  empty,
  encodeModule,
  f32,
  f64,
  type Instruction,
  i32,
  i64,
  leb,
  op,
  Reader,
  type Sequence,
  section,
  sized,
  type WasmFunction,
} from "./binary.ts"
import { detachable } from "./detach.ts"
import { padded } from "./padding.ts"

/** Indices in the new module. */
interface Layout {
  readonly state: number
  readonly frames: number
  readonly fuel: number
  /** The function that begins to unwind, and ends the rewinding. */
  readonly preempt: number
  /** The types of all globals so far. */
  readonly globals: Array<number>
  /** A function with more sites works on globals: see `#swap`. */
  readonly sites_max: number
  readonly suspends: (callee: number | undefined) => boolean
}

/** Where rewinding goes for the sites from `site` on. A label is the nesting depth of its block. */
interface Target {
  readonly site: number
  readonly label: number
}

/** `suspending`: the names of the imports in which a call may be suspended. `used`: the exports to keep, as each slows every start. */
export function asyncify(bytes: Uint8Array, suspending: RegExp, used = /^/): Uint8Array {
  const module = decodeModule(bytes)
  const { imports, types, functions, globals } = module
  const own = module.bodies.map((_, at) => padded(decodeFunction(module, imports.length + at), imports.length + at))
  const [state, frames, fuel, preempt] = [globals.length, globals.length + 1, globals.length + 2, functions.length]
  const found = new Set([undefined, preempt, ...imports.flatMap((name, at) => (suspending.test(name) ? [at] : []))])
  const suspends = (callee: number | undefined): boolean => found.has(callee)
  for (let before = 0; before < found.size; ) {
    before = found.size
    for (const [at, { callees }] of own.entries()) if ([...callees].some(suspends)) found.add(imports.length + at)
  }
  // A longjmp would leave a function without swapping back.
  const sites_max = imports.some((name) => name.endsWith("longjmp")) ? Number.POSITIVE_INFINITY : 100
  const layout = { state, frames, fuel, preempt, suspends, sites_max, globals: [...globals, i32, i32, i32] }
  const [floor, sizes] = [layout.globals.length, module.bodies.map(({ length }) => length)]
  // An interpreter's main function is its largest.
  const largest = imports.length + sizes.indexOf(Math.max(...sizes))
  const { main, ...detached } = detachable(decodeFunction(module, largest), largest, floor, preempt)
  layout.globals.push(...detached.globals)
  own[largest - imports.length] = main
  const bodies = [
    ...own.map((one, at) => new FunctionWriter(one, layout, suspends(imports.length + at)).write()),
    [0, op.globalGet, ...leb(state), op.eqz, op.globalSet, ...leb(state), op.end],
    [0, op.globalGet, ...leb(state), op.end],
    detached.body,
  ]
  const sections = new Map(module.sections)
  const append = (id: number, ...items: ReadonlyArray<ReadonlyArray<number>>) =>
    sections.set(id, appended(sections.get(id), items))
  const exported = (name: string, kind: number, index: number) => [...sized(Buffer.from(name)), kind, ...leb(index)]
  const kept = new Reader(sections.get(section.export))
    .vector((reader) => [Buffer.from(reader.sized()).toString(), reader.byte(), reader.number()] as const)
    .filter(([name]) => name === "memory" || used.test(name))
  sections.set(section.export, Uint8Array.of(0))
  append(section.export, ...kept.map((one) => exported(...one)))
  append(section.type, [0x60, 0, 0], [0x60, 0, 1, i32])
  append(section.function, leb(types.length), leb(types.length + 1), leb(types.length))
  append(section.global, ...layout.globals.slice(state).map((type) => [type, 1, ...zeroOf(type), op.end]))
  append(section.export, exported("toggleState", 0, preempt), exported("getState", 0, preempt + 1))
  append(section.export, exported("frames", 3, frames), exported("fuel", 3, fuel))
  append(section.export, exported("floor", 3, floor), exported("detached", 0, preempt + 2))
  sections.set(
    section.code,
    appended(
      undefined,
      bodies.map((body) => sized(Uint8Array.from(body))),
    ),
  )
  return encodeModule(sections)
}

const zeroOf = (type: number): ReadonlyArray<number> => [
  op.const + i32 - type,
  ...Array(type === f32 ? 4 : type === f64 ? 8 : 1).fill(0),
]

class FunctionWriter {
  readonly #function: WasmFunction
  readonly #layout: Layout
  readonly #suspends: boolean
  readonly #locals: Array<number>
  readonly #added = new Map<string, number>()
  readonly #counts = new Map<Instruction, number>()
  /** Of the open blocks that the function had before. */
  readonly #labels: Array<number> = []
  #code: Array<number> = []
  #depth = 0
  #site = 0
  #firstGlobal: number | undefined

  constructor(own: WasmFunction, layout: Layout, suspends: boolean) {
    this.#function = own
    this.#layout = layout
    this.#suspends = suspends
    this.#locals = [...own.locals]
  }

  write(): ReadonlyArray<number> {
    const { body, parameters, results } = this.#function
    const [result = empty] = results
    const whole = { kind: "block", opcode: op.block, type: result, arms: [body], operands: [] } as const
    if (this.#sites(whole) > this.#layout.sites_max) this.#firstGlobal = this.#layout.globals.length
    // Label 0 is where a site goes to unwind, with its number.
    if (this.#suspends) this.#open(op.block, i32)
    this.#block(whole, 0, [])
    if (this.#suspends) {
      const site = this.#local("site")
      this.#swap()
      this.#code.push(op.return, op.end)
      this.#access(op.localSet, site)
      this.#swap()
      this.#frame("save")
      if (result !== empty) this.#code.push(...zeroOf(result))
      // Only now are all locals known.
      const rest = this.#code
      this.#code = []
      this.#whenRewinding(() => this.#frame("restore"))
      this.#swap()
      this.#code = this.#code.concat(rest)
      if (this.#firstGlobal !== undefined) this.#layout.globals.push(...this.#locals)
    }
    const declared = this.#locals.slice(parameters.length)
    return leb(declared.length).concat(
      declared.flatMap((type) => [1, type]),
      this.#code,
      op.end,
    )
  }

  /**
   * Each site is a join of two ways, at which an optimising compiler gives every local a new stack slot: an interpreter's main function would take
   * tens of kilobytes for a call. So a large function works on globals of its own, and its locals keep their earlier values meanwhile.
   */
  #swap(): void {
    if (this.#firstGlobal === undefined) return
    for (const index of this.#locals.keys()) {
      this.#access(op.localGet, index)
      this.#emit(op.localGet, index)
      this.#access(op.localSet, index)
      this.#emit(op.localSet, index)
    }
  }

  /** local.get, local.set or local.tee, wherever the function has its locals. */
  #access(opcode: number, index: number): void {
    if (this.#firstGlobal === undefined) this.#emit(opcode, index)
    else {
      if (opcode !== op.localGet) this.#emit(op.globalSet, this.#firstGlobal + index)
      if (opcode !== op.localSet) this.#emit(op.globalGet, this.#firstGlobal + index)
    }
  }

  #frame(action: "save" | "restore"): void {
    const { frames } = this.#layout
    const sizeOf = (type: number): number => (type === i64 || type === f64 ? 8 : 4)
    const size = this.#locals.reduce((sum, type) => sum + sizeOf(type), 0)
    if (action === "restore") this.#change(frames, op.sub, [op.const, ...leb(size)])
    let offset = 0
    for (const [index, type] of this.#locals.entries()) {
      this.#emit(op.globalGet, frames)
      if (action === "save") this.#emit(op.localGet, index)
      this.#emit((action === "save" ? op.store : op.load) + i32 - type, 2, offset)
      if (action === "restore") this.#emit(op.localSet, index)
      offset += sizeOf(type)
    }
    if (action === "save") this.#change(frames, op.add, [op.const, ...leb(size)])
  }

  /** How many sites an instruction has. */
  #sites(item: Instruction): number {
    if (item.kind === "call") return Number(this.#layout.suspends(item.callee))
    if (item.kind !== "block" || !this.#suspends) return 0
    const count =
      this.#counts.get(item) ??
      item.arms.flat().reduce((sum, one) => sum + this.#sites(one), Number(item.opcode === op.loop))
    this.#counts.set(item, count)
    return count
  }

  /**
   * A block ends before each instruction with sites, so that rewinding can skip what comes before. `height`: operands that enclosing blocks keep in
   * locals. `outer`: targets that they have left to this one.
   */
  #sequence(items: Sequence, height: number, outer: ReadonlyArray<Target>): void {
    const [first] = items
    // A switch is hundreds of blocks, each the first instruction of the one around it: only the innermost looks at the state.
    const heir = first?.kind === "block" && first.opcode === op.block && this.#sites(first) > 0 ? first : undefined
    const targets = [...outer]
    let site = items.reduce((sum, item) => sum + this.#sites(item), this.#site)
    for (const item of items.toReversed()) {
      site -= this.#sites(item)
      if (this.#sites(item) > 0 && item !== heir) targets.push({ site, label: this.#open(op.block, empty) })
    }
    if (heir === undefined && targets.length > 0) this.#whenRewinding(() => this.#dispatch(targets))
    for (const item of items) {
      if (item === heir) this.#block(heir, height, targets)
      else if ("operands" in item && this.#sites(item) > 0) {
        const kept = item.operands.map((type, at) => this.#local(`${height + at} ${type}`, type))
        for (const local of kept.toReversed()) this.#access(op.localSet, local)
        this.#close()
        for (const local of kept) this.#access(op.localGet, local)
        this.#instruction(item, height + kept.length)
      } else this.#instruction(item, height)
    }
  }

  /** The targets are sorted by their sites, the last first. */
  #dispatch(targets: ReadonlyArray<Target>): void {
    for (const [at, { site, label }] of targets.entries()) {
      const isLast = at === targets.length - 1
      if (!isLast) {
        this.#access(op.localGet, this.#local("site"))
        this.#code.push(op.const, ...leb(site), op.geU)
      }
      this.#emit(isLast ? op.br : op.brIf, this.#depth - 1 - label)
    }
  }

  #instruction(item: Instruction, height: number): void {
    if (item.kind === "block") this.#block(item, height, [])
    else if (item.kind === "local") this.#access(item.opcode, item.index)
    else if (item.kind === "branch" && item.opcode === op.return)
      this.#emit(op.br, this.#depth - 1 - (this.#labels[0] ?? 0))
    else if (item.kind === "branch") {
      const depths = item.depths.map((depth) => this.#depth - 1 - (this.#labels.at(-1 - depth) ?? 0))
      this.#emit(item.opcode, ...(item.opcode === op.brTable ? [depths.length - 1] : []), ...depths)
    } else {
      if (item.kind === "bulk") {
        const length = this.#local("length")
        this.#access(op.localTee, length)
        this.#emit(op.globalGet, this.#layout.fuel)
        this.#access(op.localGet, length)
        this.#code.push(op.const, 4, op.shrU, op.sub, op.globalSet, ...leb(this.#layout.fuel))
      }
      for (const byte of item.bytes) this.#code.push(byte)
      if (this.#sites(item) === 0) return
      this.#emit(op.const, this.#site++)
      this.#emit(op.globalGet, this.#layout.state)
      this.#emit(op.brIf, this.#depth - 1)
      this.#emit(op.drop)
    }
  }

  #block(
    { opcode, type, arms }: Extract<Instruction, { kind: "block" }>,
    height: number,
    outer: ReadonlyArray<Target>,
  ): void {
    this.#labels.push(this.#open(opcode, type))
    if (opcode === op.loop) this.#change(this.#layout.fuel, op.sub, [op.const, 1])
    for (const [at, arm] of arms.entries()) {
      if (at > 0) this.#emit(op.else)
      this.#sequence(opcode === op.loop && this.#suspends ? [...this.#fuelCheck(), ...arm] : arm, height, outer)
    }
    this.#labels.pop()
    this.#close()
  }

  /** `if (fuel < 0) preempt()` */
  #fuelCheck(): Sequence {
    const { fuel, preempt } = this.#layout
    const call: Instruction = { kind: "call", bytes: [op.call, ...leb(preempt)], callee: preempt, operands: [] }
    return [
      { kind: "plain", bytes: [op.globalGet, ...leb(fuel), op.const, 0, op.ltS] },
      { kind: "block", opcode: op.if, type: empty, arms: [[call]], operands: [i32] },
    ]
  }

  #whenRewinding(write: () => void): void {
    this.#emit(op.globalGet, this.#layout.state)
    this.#open(op.if, empty)
    write()
    this.#close()
  }

  #change(global: number, operator: number, operand: ReadonlyArray<number>): void {
    this.#code.push(op.globalGet, ...leb(global), ...operand, operator, op.globalSet, ...leb(global))
  }

  /** A local of our own, made at its first use. */
  #local(name: string, type = i32): number {
    const index = this.#added.get(name) ?? this.#locals.push(type) - 1
    this.#added.set(name, index)
    return index
  }

  #open(opcode: number, type: number): number {
    this.#code.push(opcode, type)
    return this.#depth++
  }

  #close(): void {
    this.#code.push(op.end)
    this.#depth--
  }

  #emit(opcode: number, ...immediates: ReadonlyArray<number>): void {
    this.#code.push(opcode)
    for (const value of immediates) this.#code.push(...leb(value))
  }
}
