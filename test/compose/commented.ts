// Generates YAML in many layouts, without and with comments and blank lines in the places where Docker allows them.
import fc from "fast-check"

interface Line {
  readonly text: string
  /** What may follow: anything, no comment on the same line, or nothing because a scalar goes on. */
  readonly end: "open" | "no trailer" | "closed"
  /** For the last line of a block: the indentation from which a comment would be a part of it. */
  readonly blockIndent?: number
}

const open = (text: string): Line => ({ text, end: "open" })
const pad = (indent: number): string => " ".repeat(indent)
const word = fc.constantFrom("a", "--daily", "b c", "x=1", "'d'", '"e # f"', "g#h", "7", "&n i", "[j, k]", "{l: m}")

/** The lines of a value after `head`, which is a key or a dash at `indent`. */
function valueAfter(head: string, indent: number, depth: number): fc.Arbitrary<ReadonlyArray<Line>> {
  return fc.integer({ min: 1, max: 4 }).chain((step) => {
    const inner = pad(indent + step)
    const body = (text: string): ReadonlyArray<Line> => [
      { text: `${inner}${text}`, end: "closed" },
      { text: `${inner}# text`, end: "no trailer", blockIndent: indent + step },
    ]
    const sign = fc.constantFrom("|", ">", "|-", ">-")
    const scalars: ReadonlyArray<fc.Arbitrary<ReadonlyArray<Line>>> = [
      word.map((text) => [open(`${head} ${text}`)]),
      word.map((text) => [open(head), open(inner + text)]),
      fc.constant([open(head)]),
      fc.constant([open(`${head} !!str`), open(`${inner}n`)]),
      fc.constant([open(head), { text: `${inner}o`, end: "closed" }, open(`${inner}p`)]),
      fc.constant([open(`${head} [`), open(`${inner}q,`), open(`${inner}r`), open(`${inner}]`)]),
      sign.map((text) => [{ text: `${head} ${text}`, end: "closed" }, ...body("s")]),
      fc
        .tuple(sign, fc.constantFrom(pad(indent), inner))
        .map(([text, space]) => [open(head), { text: space + text, end: "closed" }, ...body("t")]),
    ]
    if (depth === 0) return fc.oneof(...scalars)

    const levelList = head.endsWith(":") ? [collection("list", indent, depth - 1)] : []
    const nested = fc.oneof(
      collection("list", indent + step, depth - 1),
      collection("mapping", indent + step, depth - 1),
      ...levelList,
    )
    return fc.oneof(
      fc.oneof(...scalars),
      nested.map((lines) => [open(head), ...lines]),
    )
  })
}

function collection(kind: "list" | "mapping", indent: number, depth: number): fc.Arbitrary<ReadonlyArray<Line>> {
  const entry = (index: number) => valueAfter(pad(indent) + (kind === "list" ? "-" : `x-${index}:`), indent, depth)
  return fc
    .integer({ min: 1, max: 3 })
    .chain((length) => fc.tuple(...Array.from({ length }, (_, index) => entry(index))))
    .map((entries) => entries.flat())
}

const comment = fc.constantFrom("#", "#x", "# x", "#--weekly", "#: y", "##", "#\tz", "# 'w", "#- v")
const filler = fc.record({ indent: fc.nat(9), text: fc.oneof(fc.constant(""), comment) })

function decorated({ text, end, blockIndent }: Line): fc.Arbitrary<ReadonlyArray<string>> {
  if (end === "closed") return fc.constant([text])
  const trailer =
    end === "open"
      ? fc.oneof(
          fc.constant(""),
          comment.map((own) => ` ${own}`),
        )
      : fc.constant("")
  return fc
    .tuple(trailer, fc.array(filler, { maxLength: 2 }))
    .map(([own, below]) => [text + own, ...below.map(({ indent, text }) => pad(indent % (blockIndent ?? 10)) + text)])
}

const service = "services: {web: {image: nginx}}"

/** A compose file whose extensions have the values, and the same file with comments and blank lines. */
export const commentedFile: fc.Arbitrary<{ readonly plain: string; readonly commented: string }> = fc
  .tuple(collection("mapping", 0, 3), fc.constantFrom("\n", "\r\n"))
  .chain(([lines, lineEnd]) =>
    fc.tuple(...lines.map(decorated)).map((parts) => ({
      plain: [...lines.map(({ text }) => text), service, ""].join("\n"),
      commented: [...parts.flat(), service, ""].join(lineEnd),
    })),
  )
