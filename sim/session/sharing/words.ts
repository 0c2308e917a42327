/*
 * Decides which words of a text may be shared. What is not clearly harmless is hidden: words of a language, numbers,
 * and names like `worker2` or `alpine3` pass, random ones do not.
 */

/** IDs of the swarm's objects, of containers and images: random, and known to everybody who repeats the run. */
const id = /^([0-9a-z]{25}|[0-9a-f]{12}|[0-9a-f]{64})$/

/** Matches the mask of a hidden word. */
const hidden = /^x[0-9a-z]{0,4}x*$/

/** Whether a text is a date as the API writes it. */
export const isDate = (text: string): boolean =>
  /^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?)?$/.test(text)

/** Whether a word of letters and digits looks harmless: it is short, an ID, a mask, a number or pronounceable. */
export function isHarmless(word: string): boolean {
  if (word.length <= 4 || id.test(word) || hidden.test(word)) return true
  if (/^\d+$/.test(word)) return word.length <= 12
  const letters = word.replace(/\d+/g, "")
  const digits = word.length - letters.length
  const parts = word.match(/[A-Za-z]+|\d+/g) ?? []
  return letters.length <= 24 && digits <= 4 && parts.length <= 3 && isSpoken(letters)
}

/**
 * Whether letters look like words: either all or at most half of them are capitals. `DNSConfig` and `HTTP` do, `qZKwVB`
 * does not.
 */
const isSpoken = (letters: string): boolean =>
  letters === letters.toUpperCase() || (letters.match(/[A-Z]/g)?.length ?? 0) * 2 <= letters.length
