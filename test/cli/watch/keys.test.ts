import { setTimeout as pause } from "node:timers/promises"
import { describe, expect, it } from "vitest"
import { readKeys } from "../../../cli/watch/keys.ts"
import { until } from "../../support/eventually.ts"
import { FakeInput } from "./fake-terminal.ts"

const esc = "\u001b"

/** What terminals send, in the pieces in which it comes. */
const typed: ReadonlyArray<readonly [what: string, pieces: ReadonlyArray<string>, keys: ReadonlyArray<string>]> = [
  ["a letter", ["q"], ["q"]],
  ["letters that come at once", ["vote"], ["v", "o", "t", "e"]],
  ["a letter of several bytes", ["ü", "😀"], ["ü", "😀"]],
  ["return, as raw terminals and pipes have it", ["\r", "\n"], ["enter", "enter"]],
  ["tab and its opposite", ["\t", `${esc}[Z`], ["tab", "tab"]],
  ["both keys that erase", ["\u007f", "\b", `${esc}[3~`], ["backspace", "backspace", "backspace"]],
  ["ctrl with a letter", ["\u0003", "\u001a", "\u0015", "\u0004"], ["ctrl-c", "ctrl-z", "ctrl-u", "ctrl-d"]],
  ["arrows", [`${esc}[A`, `${esc}[B`, `${esc}[C`, `${esc}[D`], ["up", "down", "right", "left"]],
  ["arrows of the application mode", [`${esc}OA`, `${esc}OB`], ["up", "down"]],
  ["arrows with a modifier", [`${esc}[1;5A`], ["up"]],
  ["arrows that are held down", [`${esc}[A${esc}[A`], ["up", "up"]],
  ["an arrow in two pieces", [esc, "[A"], ["up"]],
  ["page keys and ends", [`${esc}[5~`, `${esc}[6~`, `${esc}[H`, `${esc}[F`], ["pageup", "pagedown", "home", "end"]],
  ["the ends as others send them", [`${esc}[1~`, `${esc}[4~`], ["home", "end"]],
  ["escape", [esc], ["esc"]],
  ["escape twice", [`${esc}${esc}`], ["esc", "esc"]],
  ["escape and at once a letter", [`${esc}q`], ["esc", "q"]],
  ["the wheel", [`${esc}[<64;3;4M`, `${esc}[<65;3;4M`], ["up", "down"]],
  ["a click and its release, in pieces", [`${esc}[<0;12`, "0;5M", `${esc}[<0;120;5mq`], ["click 119,4", "q"]],
  ["other buttons, and the old form of a click", [`${esc}[<2;1;1M`, `${esc}[M XDq`], ["q"]],
  ["a key after a report that breaks off", [`${esc}[<0;1`, "q"], ["q"]],
  ["keys that mean nothing here", [`${esc}OP`, `${esc}[15~`, `${esc}[I`], []],
]

describe("keys", () => {
  it.each(typed)("%s", async (_, pieces, keys) => {
    const keyboard = new FakeInput()
    const heard: string[] = []
    const stop = readKeys(
      keyboard as unknown as NodeJS.ReadStream,
      (key) => heard.push(key),
      (column, row) => heard.push(`click ${column},${row}`),
    )
    for (const piece of pieces) keyboard.write(piece)
    // An escape is one only when nothing follows it.
    await until(() => heard.length >= keys.length)
    expect(heard).toEqual(keys)
    expect(keyboard.raw).toBe(true)
    stop()
    expect(keyboard.raw).toBe(false)
    keyboard.write("x")
    await pause(0)
    expect(heard).toEqual(keys)
  })
})
