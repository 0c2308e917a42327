// Stryker's JSON report as text, with one line for each mutant that no test has noticed.

/** Both count from 1. */
interface Position {
  readonly line: number
  readonly column: number
}

export interface Mutant {
  readonly status: string
  readonly statusReason?: string
  readonly replacement: string
  readonly location: { readonly start: Position; readonly end: Position }
}

interface MutatedFile {
  readonly source: string
  readonly mutants: ReadonlyArray<Mutant>
}

const excerptLength_max = 80

function excerpt(code: string): string {
  const line = code.replace(/\s+/g, " ")
  return line.length > excerptLength_max ? `${line.slice(0, excerptLength_max - 3)}...` : line
}

function describeMutant(source: string, { status, statusReason, replacement, location }: Mutant): string {
  const { start, end } = location
  const lines = source.split("\n").slice(start.line - 1, end.line)
  const original = [...lines.slice(0, -1), lines.at(-1)?.slice(0, end.column - 1)].join("\n").slice(start.column - 1)
  const fate = { Survived: "survived", NoCoverage: "not reached" }[status] ?? `error (${statusReason?.split("\n")[0]})`
  return `${start.line}:${start.column} ${fate}: ${excerpt(original)}  ->  ${excerpt(replacement)}`
}

function describeFile(path: string, { source, mutants }: MutatedFile): ReadonlyArray<string> {
  const tried = mutants.filter(({ status }) => status !== "Ignored")
  if (tried.length === 0) return []
  const timeouts = tried.filter(({ status }) => status === "Timeout").length
  const left = tried
    .filter(({ status }) => status !== "Killed" && status !== "Timeout")
    .sort(({ location: { start: a } }, { location: { start: b } }) => a.line - b.line || a.column - b.column)

  const killed = tried.length - left.length
  const score = `${killed} of ${tried.length} mutants killed (${Math.floor((100 * killed) / tried.length)}%)`
  return [
    ...left.map((mutant) => `${path}:${describeMutant(source, mutant)}`),
    `${path}: ${score}${timeouts > 0 ? `, ${timeouts} by a timeout` : ""}`,
  ]
}

export const describeReport = ({ files }: { readonly files: Readonly<Record<string, MutatedFile>> }): string =>
  Object.entries(files)
    .flatMap(([path, file]) => describeFile(path, file))
    .join("\n") || "These lines have nothing to mutate."
