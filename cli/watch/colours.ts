/** A colour for each kind of terminal and for SVG: in xterm's 256, in the first 16 (SGR foreground), and in RGB. */
export interface Ink {
  readonly xterm: number
  readonly basic: number
  readonly rgb: string
}

/**
 * The colours of services. They are bright enough to be told apart on a dark background, and to carry black text. Red
 * means failure, so none is near it.
 */
const servicePalette = {
  sky: { xterm: 75, basic: 94, rgb: "#5fafff" },
  orange: { xterm: 215, basic: 33, rgb: "#ffaf5f" },
  mint: { xterm: 115, basic: 92, rgb: "#87d7af" },
  orchid: { xterm: 177, basic: 95, rgb: "#d787ff" },
  gold: { xterm: 221, basic: 93, rgb: "#ffd75f" },
  violet: { xterm: 141, basic: 35, rgb: "#af87ff" },
  aqua: { xterm: 80, basic: 96, rgb: "#5fd7d7" },
  lime: { xterm: 149, basic: 32, rgb: "#afd75f" },
  sand: { xterm: 180, basic: 37, rgb: "#d7af87" },
  lilac: { xterm: 183, basic: 34, rgb: "#d7afff" },
  teal: { xterm: 37, basic: 36, rgb: "#00afaf" },
  silver: { xterm: 252, basic: 97, rgb: "#d0d0d0" },
} as const satisfies Readonly<Record<string, Ink>>

export const inks = {
  ...servicePalette,
  title: { xterm: 81, basic: 96, rgb: "#5fd7ff" },
  good: { xterm: 78, basic: 32, rgb: "#5fd787" },
  warn: { xterm: 214, basic: 33, rgb: "#ffaf00" },
  bad: { xterm: 203, basic: 91, rgb: "#ff5f5f" },
  faint: { xterm: 245, basic: 90, rgb: "#8a8a8a" },
  rule: { xterm: 239, basic: 90, rgb: "#4e4e4e" },
  ink: { xterm: 16, basic: 30, rgb: "#000000" },
} as const satisfies Readonly<Record<string, Ink>>

export type Colour = keyof typeof inks

export const inkOf = (colour: Colour | Ink): Ink => (typeof colour === "string" ? inks[colour] : colour)

// Object.keys types its answer as string[]; these are exactly the palette's keys.
export const serviceColours = Object.keys(servicePalette) as ReadonlyArray<keyof typeof servicePalette>

/**
 * Colours of services. A service has the colour of its name, or the next free one if an older service uses that, so
 * colours are stable over time and between runs. They repeat when the palette is exhausted.
 */
export function coloursOf(
  services: ReadonlyArray<{
    readonly ID: string
    readonly CreatedAt: string
    readonly Spec: { readonly Name: string }
  }>,
): ReadonlyMap<string, Colour> {
  const colours = new Map<string, Colour>()
  const taken = new Set<number>()
  for (const { ID, Spec } of services.toSorted(byAge)) {
    let place = hash(Spec.Name) % serviceColours.length
    if (taken.size === serviceColours.length) taken.clear()
    while (taken.has(place)) place = (place + 1) % serviceColours.length
    taken.add(place)
    colours.set(ID, serviceColours[place] ?? "sky")
  }
  return colours
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

const byAge = (a: { CreatedAt: string; ID: string }, b: { CreatedAt: string; ID: string }): number =>
  compare(a.CreatedAt, b.CreatedAt) || compare(a.ID, b.ID)

/** FNV-1a, with the high bits mixed in. */
function hash(text: string): number {
  let value = 0x811c9dc5
  for (let i = 0; i < text.length; i++) value = Math.imul(value ^ text.charCodeAt(i), 0x01000193)
  return (value ^ (value >>> 15)) >>> 0
}
