import { emitKeypressEvents, type Interface } from "node:readline"
import { MouseReader } from "./mouse.ts"

/** A key from readline: its name, if it has one, and the characters that the terminal sent. */
interface Keypress {
  readonly name?: string | undefined
  readonly sequence?: string | undefined
}

/** How long to wait after an escape for the rest of a key. Readline's default of half a second is noticeable. */
const escape_ms = 50

const names: Readonly<Record<string, string>> = {
  up: "up",
  down: "down",
  left: "left",
  right: "right",
  pageup: "pageup",
  pagedown: "pagedown",
  home: "home",
  end: "end",
  tab: "tab",
  delete: "backspace",
}

/** Reads keys until the returned function is called. A key is a character or a name ("enter", "up", "ctrl-c"). */
export function readKeys(
  stdin: NodeJS.ReadStream,
  onKey: (key: string) => void,
  onClick: (column: number, row: number) => void = () => {},
): () => void {
  if (!stdin.isTTY) return () => {}
  const mouse = new MouseReader(onKey, onClick)
  const pressed = (_: string | undefined, key: Keypress) => {
    if (mouse.takes(key.sequence ?? "")) return
    for (const name of keysOf(key)) onKey(name)
  }
  // Readline reads no other field of the interface here.
  emitKeypressEvents(stdin, { escapeCodeTimeout: escape_ms } as unknown as Interface)
  stdin.on("keypress", pressed)
  stdin.setRawMode(true)
  stdin.ref()
  stdin.resume()
  return () => {
    stdin.off("keypress", pressed)
    stdin.setRawMode(false)
    stdin.pause()
    stdin.unref()
  }
}

const esc = "\u001b"

/**
 * Converts a key press to key names. A terminal sends alt-x as escape and x. No key here uses alt, so these count as
 * two keys that were typed fast.
 */
function keysOf({ name = "", sequence = "" }: Keypress): ReadonlyArray<string> {
  const isNamed = sequence.length > 2 && sequence.startsWith(esc)
  if (isNamed) return names[name] === undefined ? [] : [names[name]]
  return Array.from(sequence, characterKey)
}

function characterKey(character: string): string {
  if (character === esc) return "esc"
  if (character === "\r" || character === "\n") return "enter"
  if (character === "\t") return "tab"
  if (character === "\u007f" || character === "\b") return "backspace"
  const code = character.charCodeAt(0)
  return code < 0x20 ? `ctrl-${String.fromCharCode(code + 0x60)}` : character
}
