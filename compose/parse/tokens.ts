import { CST, Lexer, type LineCounter, Parser } from "yaml"
import type { Dialect } from "../document.ts"
import { type Mistake, unclosedBracket } from "./failure.ts"
import { TabChecker } from "./tabs.ts"

/** The deepest nesting of a file, so that no later step runs out of stack. */
export const depthMax = 500

type Step = () => Generator<string, unknown>

/** The private members of the yaml package's lexer that this file uses. */
interface LexerInside {
  /** The least indentation with which a scalar continues on the next line. */
  indentNext: number
  /** The indentation of the present line. */
  indentValue: number
  flowLevel: number
  buffer: string
  pos: number
  parseLineStart: Step
  parseFlowCollection: Step
  parseQuotedScalar: Step
}

/**
 * A lexer that lets brackets and quotes continue at any indentation, as Docker does. The package has no option for
 * that, so its version is pinned, and `test/compose/yaml.test.ts` has each such form.
 */
function lenientLexer(): Pick<Lexer, "lex"> & LexerInside {
  const lexer = new Lexer() as unknown as Pick<Lexer, "lex"> & LexerInside
  for (const name of ["parseFlowCollection", "parseQuotedScalar"] as const) {
    const strict = lexer[name].bind(lexer)
    lexer[name] = function* () {
      const { indentNext } = lexer
      lexer.indentNext = 0
      const next = yield* strict()
      lexer.indentNext = indentNext
      return next
    }
  }

  // The package lets some lines without content lower the indentation. A scalar below one would take in its siblings.
  const parseLineStart = lexer.parseLineStart.bind(lexer)
  lexer.parseLineStart = function* () {
    const { indentNext, buffer, pos } = lexer
    const next = yield* parseLineStart()
    if (matchesAt(/[ \t]*([#|>\r\n]|$)/y, buffer, pos)) lexer.indentNext = indentNext
    return next
  }
  return lexer
}

/** A word of the text. `isBare` marks the content of a scalar without quotes, which may start with any character. */
interface Word {
  readonly source: string
  readonly isBare: boolean
  readonly isInBrackets: boolean
  /** The least indentation of a line that would continue the word, if that is a scalar. */
  readonly indentNext: number
  /** Whether it is the `|` or `>` of a block, and is indented no further than its key or dash. */
  readonly isLevelBlock: boolean
}

/** Splits a text into words. A lone carriage return ends a line. */
function* wordsOf(text: string): Generator<Word> {
  const lexer = lenientLexer()
  let isBare = false
  for (const source of lexer.lex(text.replace(/\r(?!\n)/g, "\n"))) {
    const isInBrackets = lexer.flowLevel > 0
    // Docker reads the dash of `[cat, -, b]` as a string. The lexer takes it for a list with an empty item.
    const isDash = isInBrackets && source === "-" && /[,\]}]/.test(lexer.buffer.charAt(lexer.pos + 1))
    const { indentNext, indentValue, buffer, pos } = lexer
    const startsLine = pos === indentValue || buffer.charAt(pos - indentValue - 1) === "\n"
    const isLevelBlock = !isBare && startsLine && indentNext === indentValue + 1 && /^[|>]/.test(source)
    if (source !== CST.SCALAR && !(isInBrackets && source === ""))
      yield { source, isBare: isBare || isDash, isInBrackets, indentNext, isLevelBlock }
    isBare = source === CST.SCALAR
  }
}

/** What precedes a word, and by whose rules it is read. */
interface Place {
  readonly text: string
  readonly offset: number
  readonly dialect: Dialect
  /** Whether the word begins an item of a list in brackets. */
  readonly startsItem: boolean
}

/**
 * Whether a string in brackets has a colon or a question mark that Docker would not read as the yaml package does.
 * Compose 5 has a newer parser than `docker stack`, which accepts most of them.
 */
function isAmbiguous(source: string, { text, offset, dialect, startsItem }: Place): boolean {
  const end = offset + source.length
  if (dialect === "swarm") return /^:|\?/.test(source) || matchesAt(/\s*:[,[\]{}]/y, text, end)
  const hasLoneMark = /\?\s/.test(source + text.charAt(end))
  return hasLoneMark || (source.startsWith(":") && !startsItem) || matchesAt(/\s*:[[{]/y, text, end)
}

/** The names of anchors, with their sign, and what a hint says of them. */
const anchorNames = {
  swarm: [/^.[\w-]+$/, "only letters, digits, - and _"],
  spec: [/^.[!-9;-~]+$/, "only ASCII characters, and no colon"],
} as const

/** Refuses a word that the yaml package accepts, but that Docker refuses or reads as another value. */
function mistakeIn({ source, isBare, isInBrackets }: Word, place: Place): Mistake | undefined {
  const { text, offset, dialect } = place
  const mistake = (problem: string, hint: string): Mistake => ({ offset, problem, hint })
  const end = offset + source.length
  if (source.includes("\ufffd") && (isBare || !source.startsWith("#"))) {
    const hint = "save the file as UTF-8, and replace each \ufffd; to keep one, write \\uFFFD in double quotes"
    return { offset: offset + source.indexOf("\ufffd"), problem: "found a character that is not UTF-8", hint }
  }
  if (isBare) {
    return isInBrackets && isAmbiguous(source, place)
      ? mistake("found an ambiguous ':' or '?' in brackets", "quote the string, or put a space after a key's colon")
      : undefined
  }
  const [anchorName, allowed] = anchorNames[dialect]
  if (/^[&*]/.test(source) && !anchorName.test(source)) {
    const hint = `an anchor's name has ${allowed}; a string that starts with * or & needs quotes`
    return mistake("did not find expected alphabetic or numeric character", hint)
  }
  if (source.startsWith("!") && !matchesAt(/\s|$/y, text, end))
    return mistake("did not find expected whitespace or line break", "a string that starts with ! needs quotes")
  if (/^["']/.test(source) && !/^(".*"|'.*')$/s.test(source.replace(source[0] === '"' ? /\\./gs : /(?!^)''/g, "")))
    return mistake("found unexpected end of stream", "this quote is never closed")
  return undefined
}

export function matchesAt(sticky: RegExp, text: string, offset: number): boolean {
  sticky.lastIndex = offset
  return sticky.test(text)
}

/** The first `? key` that has a value without a colon. The composer would drop that value. */
function strayValueIn(document: CST.Document): Mistake | undefined {
  let offset: number | undefined
  CST.visit(document, ({ start, sep = [], value }) => {
    const mark = start.find(({ type }) => type === "explicit-key-ind")
    if (mark === undefined || value === undefined || sep.some(({ type }) => type === "map-value-ind")) return undefined
    offset = mark.offset
    return CST.visit.BREAK
  })
  const hint = "the value of a key that starts with ? needs a colon before it"
  return offset === undefined ? undefined : { offset, problem: "did not find expected key", hint }
}

/**
 * The syntax trees of a text's documents, for a `Composer`. Mistakes that the composer would miss are added to `mistakes`.
 */
export function* tokensOf(
  text: string,
  lines: LineCounter,
  mistakes: Array<Mistake> = [],
  dialect: Dialect = "spec",
): Generator<CST.Token> {
  lines.addNewLine(0)
  const parser = new Parser(lines.addNewLine)
  /** The offsets of the brackets that are open. */
  const open: Array<number> = []
  let hasExplicitKey = false
  /** Passes on the parser's results. The mistakes of a document must be known before the composer gets it. */
  function* checked(tokens: Iterable<CST.Token>): Generator<CST.Token> {
    for (const token of tokens) {
      const stray = hasExplicitKey && token.type === "document" && strayValueIn(token)
      if (stray) mistakes.push(stray)
      yield token
    }
  }
  const noteUnclosed = (): void => {
    const offset = open.splice(0).at(-1)
    if (offset !== undefined) mistakes.push(unclosedBracket(offset, text.charAt(offset)))
  }

  const tabs = dialect === "swarm" ? new TabChecker(text) : undefined
  /** The last word that is neither a space nor a comment. */
  let previous = ""
  let isCut = false
  for (const word of wordsOf(text)) {
    const { offset } = parser
    const sign = word.isBare ? "" : word.source
    if (sign === "[" || sign === "{") open.push(offset)
    else if (sign === "]" || sign === "}") open.pop()
    else if (sign === CST.FLOW_END) noteUnclosed()
    else if (sign === "?") hasExplicitKey = true
    // After an error, the rest matters only for whether it closes the brackets.
    if (isCut && open.length === 0) break
    if (isCut) continue

    const startsItem = text.charAt(open.at(-1) ?? -1) === "[" && (previous === "[" || previous === ",")
    const mistake = tabs?.check(word, offset) ?? mistakeIn(word, { text, offset, dialect, startsItem })
    if (mistake !== undefined) mistakes.push(mistake)
    if (word.isBare || /^[^\s#]/.test(sign)) previous = sign
    // Docker takes such a block for the value of its key, and the parser would take it for the next key.
    if (word.isLevelBlock) (parser as unknown as { indent: number }).indent++
    if (word.isBare) yield* parser.next(CST.SCALAR)
    const tokens = [...parser.next(word.source)]
    if (tokens.length > 0) yield* checked(tokens)
    isCut = tokens.some(({ type }) => type === "error")
    // Besides the collections, the stack has the document and a scalar.
    if (parser.stack.length > depthMax + 2) {
      mistakes.push({ offset, problem: `exceeded max depth of ${depthMax}`, hint: "the file is nested too deeply" })
      open.length = 0
      break
    }
  }
  noteUnclosed()
  yield* checked(parser.end())
}
