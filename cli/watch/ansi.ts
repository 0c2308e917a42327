import { inkOf } from "./colours.ts"
import type { Line, Picture, Span, Style } from "./text.ts"

/** Number of colours of a terminal. 0 disables escape sequences. */
export type ColourDepth = 0 | 16 | 256

type Env = Readonly<Record<string, string | undefined>>

const given = (value: string | undefined): value is string => value !== undefined && value !== ""

/**
 * Detects colours from NO_COLOR (no-color.org), then FORCE_COLOR, then TERM and COLORTERM. Without FORCE_COLOR, there
 * are none if the output is not a terminal.
 */
export function colourDepth(env: Env, isTTY: boolean): ColourDepth {
  if (given(env.NO_COLOR)) return 0
  const forced = env.FORCE_COLOR
  if (given(forced)) return forced === "0" || forced === "false" ? 0 : forced === "1" ? 16 : 256
  if (!isTTY || env.TERM === "dumb") return 0
  if (given(env.COLORTERM) || given(env.WT_SESSION) || /256|kitty|alacritty|ghostty/.test(env.TERM ?? "")) return 256
  return 16
}

/** Whether the terminal shows Unicode, according to its locale. The Linux console's font lacks the required symbols. */
export function showsUnicode(env: Env): boolean {
  if (env.TERM === "linux" || env.TERM === "dumb") return false
  if (given(env.WT_SESSION)) return true
  const locale = [env.LC_ALL, env.LC_CTYPE, env.LANG].find(given)
  return locale !== undefined && /utf-?8/i.test(locale)
}

/** The SGR parameters of a style; "" for plain text. A background of 16 colours is its foreground's code plus 10. */
function sgr(style: Style, depth: ColourDepth): string {
  const codes: string[] = []
  if (style.bold) codes.push("1")
  if (style.fg) codes.push(depth === 256 ? `38;5;${inkOf(style.fg).xterm}` : String(inkOf(style.fg).basic))
  if (style.bg) codes.push(depth === 256 ? `48;5;${inkOf(style.bg).xterm}` : String(inkOf(style.bg).basic + 10))
  return codes.join(";")
}

function paint(part: Span, depth: ColourDepth): string {
  const codes = depth === 0 ? "" : sgr(part, depth)
  return codes === "" ? part.text : `\u001b[${codes}m${part.text}\u001b[0m`
}

/** Formats a line for a terminal. Trailing spaces are left out unless they have a background colour. */
function ansiLine(line: Line, depth: ColourDepth): string {
  let end = line.length
  while (end > 0 && line[end - 1]?.bg === undefined && line[end - 1]?.text.trim() === "") end--
  return line
    .slice(0, end)
    .filter(({ text }) => text !== "")
    .map((part) => paint(part, depth))
    .join("")
}

export const ansiLines = (picture: Picture, depth: ColourDepth): ReadonlyArray<string> =>
  picture.map((line) => ansiLine(line, depth))
