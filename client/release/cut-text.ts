// Tells from a deployed text whether it has something in the place of a variable. The file may have changed too, so
// only the words next to that place are compared.

/** The marks of a text's start and end, which count as words. */
const [start, end] = ["\u0002", "\u0003"]
const letter = `\\p{L}\\p{N}_${start}${end}`
const isLetter = new RegExp(`[${letter}]`, "u")

/** The most characters on each side of a variable that are compared. */
const context_max = 200

/** The text from its start through its first word. */
const throughWord = (text: string): string => new RegExp(`^[^${letter}]*[${letter}]*`, "u").exec(text)?.[0] ?? ""

const reversed = (text: string): string => [...text].reverse().join("")

const squeezed = (text: string): string => text.replace(/\s+/g, " ").replace(`${start} `, start).replace(` ${end}`, end)

/** The indexes at which a part begins. With `isWordStart`, no letter may come before it, and with `isWordEnd` none after it. */
function* placesOf(part: string, text: string, isWordStart: boolean, isWordEnd: boolean): Generator<number> {
  const isInWord = (index: number): boolean => /[\p{L}\p{N}_]/u.test(text.charAt(index))
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1))
    if (!(isWordStart && isInWord(at - 1)) && !(isWordEnd && !part.endsWith(end) && isInWord(at + part.length)))
      yield at
}

/**
 * The first index after a word and its punctuation, or undefined if the text lacks them. Other blank variables may have
 * had values between the signs.
 */
function indexAfter(context: string, text: string): number | undefined {
  const signs = [...context].filter((character) => !isLetter.test(character))
  const word = context.slice(0, context.length - signs.join("").length)
  const [first] = placesOf(word, text, true, false)
  if (first === undefined) return undefined

  let at = first + word.length
  for (const sign of signs) {
    at = text.indexOf(sign, at) + 1
    if (at === 0) return undefined
  }
  return at
}

/**
 * Whether `deployed` has text where `wanted` has `mark`. The words on both sides of the mark must be found. With
 * `isStrict` the word before it is enough, so that a new flag after a password does not hide its loss.
 */
export function hasTextAt(deployed: string, wanted: string, mark: string, isStrict: boolean): boolean {
  const text = start + deployed + end
  const parts = (start + wanted + end).split(mark)
  return parts.slice(1).some((_, index) => {
    const left = reversed(
      throughWord(
        reversed(
          parts
            .slice(0, index + 1)
            .join("")
            .slice(-context_max),
        ),
      ),
    )
    const right = throughWord(
      parts
        .slice(index + 1)
        .join("")
        .slice(0, context_max),
    )
    const wasBlank = !placesOf(squeezed(left + right), squeezed(text), true, true).next().done
    if (wasBlank) return false

    const from = indexAfter(left, text)
    const fromEnd = indexAfter(reversed(right), reversed(text))
    if (from !== undefined && fromEnd !== undefined && from < text.length - fromEnd) return true
    return isStrict && goesOn(left, right, text)
  })
}

/** Whether a text has `before`, and then something other than the start of `after`. */
function goesOn(before: string, after: string, text: string): boolean {
  if (before.includes(start)) return false
  const next = [...placesOf(before, text, true, false)].map((at) => text.charAt(at + before.length))
  return next.length > 0 && next.every((character) => !`${after.charAt(0)} ${end}`.includes(character))
}
