import { InvariantViolation } from "../invariant.ts"
import type { Message } from "../message.ts"
import { type DecodeResult, decodeFrame, encodeFrame } from "./frame.ts"
import { type Layout, layouts } from "./layouts.ts"
import type { Reader } from "./reader.ts"
import type { Writer } from "./writer.ts"

/**
 * Encodes a message for the network. The same message object is encoded only once in a row, so the result must not be changed.
 *
 * @example socket.write(encodeMessage(output.message)) // after its length, as TCP keeps no boundaries
 */
export function encodeMessage(message: Message): Uint8Array {
  if (last?.message !== message) last = { message, frame: encodeFrame(message, writeMessage) }
  return last.frame
}

let last: { readonly message: Message; readonly frame: Uint8Array } | undefined

/**
 * Inverse of encodeMessage(). Never throws. Data in the message are views of `bytes`, which must not change afterwards.
 *
 * @example
 * const decoded = decodeMessage(frame)
 * if (decoded.ok) raft.step(Date.now(), { type: "message", from, message: decoded.value })
 */
export const decodeMessage = (bytes: Uint8Array): DecodeResult<Message> => decodeFrame(bytes, readMessage)

function writeMessage(w: Writer, message: Message): void {
  // Each layout gets only messages of its own type, but TypeScript cannot infer that from the lookup.
  const layout = layouts[message.type] as Layout<Message>
  w.byte(layout.tag)
  w.uint(message.term)
  layout.write(w, message)
}

function readMessage(r: Reader): Message | undefined {
  const layout = byTag[r.byte()]
  return layout?.read(r, r.uint())
}

const byTag: Pick<Layout<Message>, "read">[] = []
for (const layout of Object.values(layouts)) {
  if (byTag[layout.tag] !== undefined) throw new InvariantViolation("two message types have one tag", layout)
  byTag[layout.tag] = layout
}
