// What a client has sent, in words for the report of a failure. Logins are shown without their passwords.
import { textOf } from "../../../core/files/bytes.ts"
import { Fields } from "../protocols/fields.ts"
import { parseResp } from "../protocols/resp.ts"

const word_max = 40

/** A script is cut short, so that its keys and arguments stay in view. */
function showWord(bytes: string): string {
  const text = textOf(bytes).trim().replace(/\s+/g, " ")
  const short = text.length > word_max ? `${text.slice(0, word_max - 3)}...` : text
  return /^\S+$/.test(short) ? short : `'${short}'`
}

export function describeRedisRequest(stream: string, from: number, to: number): string {
  const commands: Array<string> = []
  for (let at = 0; at < to; ) {
    const [words, end = to] = parseResp(stream, at) ?? []
    at = end
    if (end <= from || !Array.isArray(words)) continue
    const [name = "", ...args] = words.map((word) => showWord(String(word)))
    commands.push([name.toUpperCase(), ...(/^(auth|hello)$/i.test(name) ? [] : args)].join(" "))
  }
  return commands.join("; ")
}

export function describePostgresRequest(stream: string, from: number, to: number): string {
  const lengthAt = (at: number): number => Math.max(4, new Fields(stream.slice(at, at + 4)).integer(4))
  const prepared = new Map<string, string>()
  const commands = new Set(from === 0 ? ["log in"] : [])

  // Each message belongs to the statement that was named last.
  let command = ""
  for (let at = lengthAt(0); at < to; ) {
    const [type, end] = [stream[at], at + 1 + lengthAt(at + 1)]
    const fields = new Fields(stream.slice(at + 5, end))
    const [first, second] = [fields.text(), fields.text()]
    if (type === "P") prepared.set(first, second)
    if (type === "P" || type === "B") command = prepared.get(type === "P" ? first : second) ?? ""
    if (type === "Q") command = first
    if (type === "X") command = "log out"
    if (end > from) commands.add(textOf(command).trim())
    at = end
  }
  return [...commands].join("; ")
}
