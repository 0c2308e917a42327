/* WebAssembly's binary format (core specification 2.0, chapter 5), as far as `asyncify.ts` needs it: no SIMD, no exceptions. */

export const [i32, i64, f32, f64] = [0x7f, 0x7e, 0x7d, 0x7c]
export const empty = 0x40

export const op = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  select: 0x1b,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  load: 0x28,
  store: 0x36,
  const: 0x41,
  eqz: 0x45,
  ltS: 0x48,
  geU: 0x4f,
  add: 0x6a,
  sub: 0x6b,
  shrU: 0x76,
  prefix: 0xfc,
} as const

export const section = { type: 1, import: 2, function: 3, global: 6, export: 7, code: 10 } as const

export class Reader {
  readonly bytes: Uint8Array
  at = 0

  constructor(bytes: Uint8Array = Uint8Array.of(0)) {
    this.bytes = bytes
  }

  byte(): number {
    const byte = this.bytes[this.at++]
    if (byte === undefined) throw new Error("the module ends too early")
    return byte
  }

  /** Unsigned LEB128. It skips a signed one, too. */
  number(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.byte()
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }

  /** Bytes after their count. */
  sized(): Uint8Array {
    const length = this.number()
    this.at += length
    return this.bytes.subarray(this.at - length, this.at)
  }

  vector<A>(item: (reader: Reader) => A): Array<A> {
    return Array.from({ length: this.number() }, () => item(this))
  }
}

/** LEB128 of a number that is not negative, valid where a signed or an unsigned one is expected. */
export const leb = (value: number): Array<number> => (value < 64 ? [value] : [(value & 127) | 128, ...leb(value >>> 7)])

export const sized = (bytes: Uint8Array): Uint8Array => Buffer.concat([Uint8Array.from(leb(bytes.length)), bytes])

export interface Signature {
  readonly parameters: ReadonlyArray<number>
  readonly results: ReadonlyArray<number>
}

export interface WasmModule {
  /** By ID, without custom sections. */
  readonly sections: ReadonlyMap<number, Uint8Array>
  readonly types: ReadonlyArray<Signature>
  /** Names of the imported functions. */
  readonly imports: ReadonlyArray<string>
  /** The type of each function, imported ones first. */
  readonly functions: ReadonlyArray<number>
  readonly globals: ReadonlyArray<number>
  readonly bodies: ReadonlyArray<Uint8Array>
}

export function decodeModule(bytes: Uint8Array): WasmModule {
  const sections = new Map<number, Uint8Array>()
  for (const reader = new Reader(bytes.subarray(8)); reader.at < reader.bytes.length; )
    sections.set(reader.byte(), reader.sized())
  sections.delete(0)
  const read = <A>(id: number, item: (reader: Reader) => A) => new Reader(sections.get(id)).vector(item)
  const imports = read(section.import, (reader) => {
    const [, name, kind] = [reader.sized(), Buffer.from(reader.sized()).toString(), reader.byte()]
    if (kind !== 0) throw new Error(`the import ${name} is no function`)
    return { name, type: reader.number() }
  })
  return {
    sections,
    types: read(section.type, (reader) => {
      reader.byte()
      return { parameters: [...reader.sized()], results: [...reader.sized()] }
    }),
    imports: imports.map(({ name }) => name),
    functions: [...imports.map(({ type }) => type), ...read(section.function, (reader) => reader.number())],
    // Type, mutability, and an integer constant with its end.
    globals: read(section.global, (reader) => Array.from({ length: 5 }, () => reader.number())[0] ?? i32),
    bodies: read(section.code, (reader) => reader.sized()),
  }
}

export const encodeModule = (sections: ReadonlyMap<number, Uint8Array>): Uint8Array =>
  Buffer.concat([
    Buffer.from("\0asm\x01\0\0\0"),
    ...[...sections].flatMap(([id, bytes]) => [Uint8Array.of(id), sized(bytes)]),
  ])

/** A section with more items at the end of its vector. */
export function appended(bytes: Uint8Array | undefined, items: ReadonlyArray<ArrayLike<number>>): Uint8Array {
  const reader = new Reader(bytes)
  const count = leb(reader.number() + items.length)
  return Buffer.concat([count, reader.bytes.subarray(reader.at), ...items].map((part) => new Uint8Array(part)))
}

/** Up to which opcode, how many operands are taken, and the type of the result. From the loads on. */
// biome-ignore format: a table
const effects: ReadonlyArray<readonly [last: number, operands: number, result?: number]> = [
  [0x28, 1, i32], [0x29, 1, i64], [0x2a, 1, f32], [0x2b, 1, f64], [0x2f, 1, i32], [0x35, 1, i64], [0x3e, 2],
  [0x3f, 0, i32], [0x40, 1, i32], [0x41, 0, i32], [0x42, 0, i64], [0x43, 0, f32], [0x44, 0, f64],
  [0x45, 1, i32], [0x4f, 2, i32], [0x50, 1, i32], [0x66, 2, i32],
  [0x69, 1, i32], [0x78, 2, i32], [0x7b, 1, i64], [0x8a, 2, i64], [0x91, 1, f32], [0x98, 2, f32], [0x9f, 1, f64], [0xa6, 2, f64],
  [0xab, 1, i32], [0xb1, 1, i64], [0xb6, 1, f32], [0xbb, 1, f64],
  [0xbc, 1, i32], [0xbd, 1, i64], [0xbe, 1, f32], [0xbf, 1, f64], [0xc1, 1, i32], [0xc4, 1, i64],
]

/** `operands`: the types on the stack of the enclosing block before the instruction. */
export type Instruction =
  /** Instructions without control flow. `bulk`: memory.copy or memory.fill. */
  | { readonly kind: "plain" | "bulk"; readonly bytes: Iterable<number> }
  | { readonly kind: "local"; readonly opcode: number; readonly index: number }
  /** A return is a branch without depths. */
  | { readonly kind: "branch"; readonly opcode: number; readonly depths: ReadonlyArray<number> }
  /** No callee: an indirect call. */
  | {
      readonly kind: "call"
      readonly bytes: Iterable<number>
      readonly callee: number | undefined
      readonly operands: ReadonlyArray<number>
    }
  /** block, loop, or if with one or two arms. */
  | {
      readonly kind: "block"
      readonly opcode: number
      readonly type: number
      readonly arms: ReadonlyArray<Sequence>
      readonly operands: ReadonlyArray<number>
    }

export type Sequence = ReadonlyArray<Instruction>

export interface WasmFunction extends Signature {
  /** Its parameters first. */
  readonly locals: ReadonlyArray<number>
  /** Without unreachable code. */
  readonly body: Sequence
  readonly callees: ReadonlySet<number | undefined>
}

export function decodeFunction(
  { types, functions, globals, bodies, imports }: WasmModule,
  index: number,
): WasmFunction {
  const signatureOf = (type = -1): Signature => types[type] ?? { parameters: [], results: [] }
  const reader = new Reader(bodies[index - imports.length])
  const signature = signatureOf(functions[index])
  const locals = [
    ...signature.parameters,
    ...reader.vector(() => Array<number>(reader.number()).fill(reader.byte())).flat(),
  ]
  const callees = new Set<number | undefined>()

  /** Reads the immediates of an instruction without control flow, and returns its effect on the stack. */
  function plain(opcode: number): readonly [operands: number, result?: number | undefined] {
    if (opcode <= 1) return [0]
    if (opcode === op.drop || opcode === op.select) return [opcode === op.drop ? 1 : 2]
    if (opcode === op.globalGet || opcode === op.globalSet) {
      const type = globals[reader.number()]
      return opcode === op.globalGet ? [0, type] : [1]
    }
    const second = opcode === op.prefix ? reader.number() : Number.NaN
    if (second < 8) return [1, second < 4 ? i32 : i64]
    if (second === 10 || second === 11) {
      reader.at += 12 - second
      return [3]
    }
    const effect = opcode >= op.load ? effects.find(([last]) => opcode <= last) : undefined
    if (effect === undefined) throw new Error(`unknown opcode 0x${opcode.toString(16)}`)
    if (opcode <= 0x3e) reader.number()
    if (opcode <= 0x42) reader.number()
    else if (opcode <= 0x44) reader.at += opcode === 0x43 ? 4 : 8
    return [effect[1], effect[2]]
  }

  function instruction(opcode: number, stack: Array<number>): Instruction {
    const from = reader.at - 1
    const apply = (taken: number, result?: number): void => {
      stack.length = Math.max(0, stack.length - taken)
      if (result !== undefined && result !== empty) stack.push(result)
    }
    if (opcode >= op.block && opcode <= op.if) {
      const [operands, type, arms] = [[...stack], reader.byte(), [sequence()]]
      if (reader.bytes[reader.at - 1] === op.else) arms.push(sequence())
      apply(Number(opcode === op.if), type)
      return { kind: "block", opcode, type, arms, operands }
    }
    if (opcode >= op.localGet && opcode <= op.localTee) {
      const index = reader.number()
      apply(Number(opcode === op.localSet), opcode === op.localGet ? locals[index] : undefined)
      return { kind: "local", opcode, index }
    }
    if (opcode === op.return) return { kind: "branch", opcode, depths: [] }
    if (opcode >= op.br && opcode <= op.brTable) {
      apply(1)
      return {
        kind: "branch",
        opcode,
        depths: [...(opcode === op.brTable ? reader.vector(() => reader.number()) : []), reader.number()],
      }
    }
    if (opcode === op.call || opcode === op.callIndirect) {
      const [operands, immediate] = [[...stack], reader.number()]
      const callee = opcode === op.call ? immediate : undefined
      if (callee === undefined) reader.number()
      const { parameters, results } = signatureOf(callee === undefined ? immediate : functions[callee])
      apply(parameters.length + Number(callee === undefined), results[0])
      callees.add(callee)
      return { kind: "call", bytes: reader.bytes.subarray(from, reader.at), callee, operands }
    }
    const [taken, result] = plain(opcode)
    apply(taken, result)
    return { kind: taken === 3 ? "bulk" : "plain", bytes: reader.bytes.subarray(from, reader.at) }
  }

  function sequence(): Sequence {
    const [items, stack]: [Array<Instruction>, Array<number>] = [[], []]
    let isReachable = true
    for (let opcode = reader.byte(); opcode !== op.end && opcode !== op.else; opcode = reader.byte()) {
      const item = instruction(opcode, stack)
      if (isReachable) items.push(item)
      isReachable &&= opcode !== op.unreachable && opcode !== op.br && opcode !== op.brTable && opcode !== op.return
    }
    return items
  }

  return { ...signature, locals, body: sequence(), callees }
}
