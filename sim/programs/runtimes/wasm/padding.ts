import { type Instruction, leb, op, type Sequence, type WasmFunction } from "./binary.ts"
import { stackPointer } from "./detach.ts"

const padding_bytes = 32

const move = (operator: number): Instruction => ({
  kind: "plain",
  bytes: [op.globalGet, stackPointer, op.const, ...leb(padding_bytes), operator, op.globalSet, stackPointer],
})

/**
 * An interpreter bounds a recursion by C's stack, of which a function such as JSON's takes next to nothing: the stack of the surrounding engine
 * would end first. So a function takes some more whenever it calls itself. `index`: of the function.
 */
export function padded(own: WasmFunction, index: number): WasmFunction {
  const pad = (items: Sequence): Sequence =>
    items.flatMap((item): Sequence => {
      if (item.kind === "block") return [{ ...item, arms: item.arms.map(pad) }]
      return item.kind === "call" && item.callee === index ? [move(op.sub), item, move(op.add)] : [item]
    })
  return own.callees.has(index) ? { ...own, body: pad(own.body) } : own
}
