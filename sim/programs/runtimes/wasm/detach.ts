/*
 * Node and browsers give WebAssembly a stack of under a megabyte. A recursion that needs more is cut into pieces: when the stack pointer of C is
 * below the global `floor`, a call of the interpreter's main function is *detached*. It leaves its arguments in globals, sets `floor` to -1, and
 * suspends its callers. The export `detached` then makes the call on an empty stack, and leaves the result for them.
 */
import { empty, type Instruction, i32, leb, op, type WasmFunction } from "./binary.ts"

/** As the linker numbers it. */
export const stackPointer = 0

export interface Detachable {
  readonly main: WasmFunction
  /** The types of the globals to add, `floor` first. */
  readonly globals: ReadonlyArray<number>
  /** The code of `detached`. */
  readonly body: ReadonlyArray<number>
}

/** `index`: of the function. `floor`: the first free index of a global. `preempt`: the function that suspends its callers. */
export function detachable(main: WasmFunction, index: number, floor: number, preempt: number): Detachable {
  const { parameters, results } = main
  const slot = (at: number) => leb(floor + 1 + at)
  const plain = (...bytes: ReadonlyArray<number>): Instruction => ({ kind: "plain", bytes })
  const minusOne = 0x7f
  const detach: ReadonlyArray<Instruction> = [
    ...parameters.flatMap(
      (_, at): ReadonlyArray<Instruction> => [
        { kind: "local", opcode: op.localGet, index: at },
        plain(op.globalSet, ...slot(at)),
      ],
    ),
    plain(op.const, minusOne, op.globalSet, ...leb(floor)),
    { kind: "call", bytes: [op.call, ...leb(preempt)], callee: preempt, operands: [] },
    plain(op.globalGet, ...slot(parameters.length)),
    { kind: "branch", opcode: op.return, depths: [] },
  ]
  const check: ReadonlyArray<Instruction> = [
    plain(op.globalGet, stackPointer, op.globalGet, ...leb(floor), op.ltS),
    { kind: "block", opcode: op.if, type: empty, arms: [detach], operands: [i32] },
  ]
  return {
    main: { ...main, body: [...check, ...main.body] },
    globals: [i32, ...parameters, ...results],
    body: [
      ...[0, ...parameters.flatMap((_, at) => [op.globalGet, ...slot(at)])],
      ...[op.call, ...leb(index), op.globalSet, ...slot(parameters.length), op.end],
    ],
  }
}
