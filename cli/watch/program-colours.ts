import type { Ink } from "./colours.ts"
import type { Style } from "./text.ts"

/** The steps of each channel in xterm's colour cube, which begins at colour 16. Its greys begin at 232. */
const cubeSteps = [0, 95, 135, 175, 215, 255]

function channelsOf(xterm: number): ReadonlyArray<number> {
  if (xterm >= 232) return Array(3).fill(8 + 10 * (xterm - 232))
  if (xterm >= 16) return [36, 6, 1].map((place) => cubeSteps[Math.floor((xterm - 16) / place) % 6] ?? 0)
  const [off, on] = xterm < 8 ? [0, 205] : [95, 255]
  return [1, 2, 4].map((bit) => (xterm & bit ? on : off))
}

/** The code of a similar colour among the first 16. A dark grey must not become black, or it would vanish. */
function basicOf(xterm: number): number {
  if (xterm < 16) return xterm < 8 ? 30 + xterm : 82 + xterm
  const channels = channelsOf(xterm)
  const brightest = Math.max(...channels)
  const hue = channels.reduce((bits, value, i) => (value > brightest * 0.7 ? bits | (1 << i) : bits), 0)
  return hue === 7 && brightest < 160 ? 90 : 30 + hue
}

const palette = Array.from({ length: 256 }, (_, xterm): Ink => {
  const digits = channelsOf(xterm).map((value) => value.toString(16).padStart(2, "0"))
  return { xterm, basic: basicOf(xterm), rgb: `#${digits.join("")}` }
})

function nearestStep(value: number): number {
  const distances = cubeSteps.map((step) => Math.abs(step - value))
  return distances.indexOf(Math.min(...distances))
}

/**
 * Parses what follows 38 or 48: "5, index" or "2, red, green, blue". The form with colons may have a colour space
 * before the red.
 */
function extendedInk([mode, ...values]: ReadonlyArray<number>): Ink | undefined {
  if (mode === 5) return palette[values[0] ?? -1]
  if (mode !== 2 || values.length < 3) return undefined
  return palette[16 + values.slice(-3).reduce((index, value) => index * 6 + nearestStep(value), 0)]
}

/** The style after the parameters of "ESC [ ... m". Only colours and bold count: text may not blink or be concealed. */
export function styleAfter(style: Style, parameters: string): Style {
  let { fg, bg, bold } = style
  const rest = parameters.split(";")

  while (rest.length > 0) {
    const [code = 0, ...operands] = (rest.shift() ?? "").split(":").map(Number)
    // 58, the colour of an underline, is not shown, but its operands must not be read as codes.
    if ([38, 48, 58].includes(code) && operands.length === 0) {
      operands.push(...rest.splice(0, Number(rest[0]) === 5 ? 2 : 4).map(Number))
    }

    if (code === 0) [fg, bg, bold] = [undefined, undefined, false]
    else if (code === 1 || code === 22) bold = code === 1
    else if (code >= 30 && code <= 37) fg = palette[code - 30]
    else if (code >= 40 && code <= 47) bg = palette[code - 40]
    else if (code >= 90 && code <= 97) fg = palette[code - 82]
    else if (code >= 100 && code <= 107) bg = palette[code - 92]
    else if (code === 38) fg = extendedInk(operands)
    else if (code === 48) bg = extendedInk(operands)
    else if (code === 39) fg = undefined
    else if (code === 49) bg = undefined
  }
  return { ...(fg && { fg }), ...(bg && { bg }), ...(bold && { bold }) }
}
