// The rules for the form of a line of advice.

const columns_max = 120

/** Matches a second sentence, an alternative or a later step. */
const secondAction = /[.;] |, or |\b(?:then|otherwise)\b/i

/** What is wrong with the form of a printed line of advice, if anything. */
export function flawOf(line: string): string | undefined {
  if (line.length > columns_max) return `has ${line.length} columns`
  const text = line.replace(/^ *\w+: /, "")
  return secondAction.test(text) || text.split("drydock ").length > 2 ? "names more than one action" : undefined
}

/** Matches the words with which a line says that data is lost. The flag --empty alone does not count. */
export const admitsLoss = /\bloses\b|(?<!--)\bempty\b|without (?:data|later writes)/
