// Which programs a container's command runs, as far as its words show.

/** One program of a command, without its folder. */
export interface Call {
  readonly program: string
  readonly args: ReadonlyArray<string>
}

const shell = /^(ba|a|da|z)?sh$/
/** Matches a word that is followed by the real program, such as `exec` or `nohup`. */
const wrapper = /^(exec|env|nohup|nice|time|tini|dumb-init|busybox|xargs|if|then|elif|else|while|until|do|!|\{)$/
const wrapperWithArgument = /^(gosu|su-exec|su|runuser|timeout)$/
const usualEntrypoint = /^docker-entrypoint(\.sh)?$/

/** Matches shell builtins and common tools, which start no server. */
export const plainTools = new RegExp(
  `^(${[
    /sleep|true|false|test|\[\[?|set|export|cd|exit|wait|trap|break|continue|for|fi|done|\}|:/,
    /ls|du|df|cp|mv|rm|ln|mkdir|touch|chown|chmod|stat|find|tar|gzip|gunzip|bzip2|xz|zstd|wget|curl/,
    /cat|echo|printf|date|head|tail|grep|sed|sort|cut|tr|wc|tee|basename|dirname|base64|jq/,
  ]
    .map(({ source }) => source)
    .join("|")})$`,
)

const nameOf = (word: string): string => word.replace(/^.*\//, "")

/** The programs that a command runs. A call with an empty `program` passes its flags to the image's own server. */
export function callsOf(words: ReadonlyArray<string>): ReadonlyArray<Call> {
  const [first = "", ...args] = words
  const program = nameOf(first)
  if (words.length === 0 || first.startsWith("-")) return [{ program: "", args: words }]
  if (usualEntrypoint.test(program)) return callsOf(args)
  if (program.includes("entrypoint") && args.length > 0) return [{ program, args }, ...callsOf(args)]

  const operands = args.slice(args.findIndex((word) => !word.startsWith("-")) >>> 0)
  if (/^\w+=/.test(first) || wrapper.test(program)) return operands.length > 0 ? callsOf(operands) : []
  const scriptAt = args.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word)) + 1
  const takesScript = shell.test(program) || program === "su"
  if (takesScript && scriptAt > 0) return callsOfScript(args.slice(scriptAt).join(" "))
  if (wrapperWithArgument.test(program) && operands.length > 1)
    return callsOf(operands.slice(1).filter((word) => word !== "--"))
  return shell.test(program) && operands.length > 0 ? callsOf(operands) : [{ program, args }]
}

function callsOfScript(script: string): ReadonlyArray<Call> {
  const code = script
    .replace(/\\\n|(^|\s)#.*|\d?>&\d|&>/g, " ")
    .replace(/\b(echo|printf)\s+("[^"]*"|'[^']*')/g, "$1")
    .replace(/["']/g, "")
  return withoutSubstitutions(code)
    .split(/[;&|\n`]|\$?\(|\)\S*/)
    .map((command) => command.split(/\s+/).filter(Boolean))
    .flatMap((command) => (command.length > 0 ? callsOf(command) : []))
}

/** Moves each `$(...)` to a line of its own, so that the words after it stay arguments. */
function withoutSubstitutions(code: string): string {
  const inner: Array<string> = []
  const outer = code.replace(/\$\(\([^()]*\)\)|\$\(([^()]*)\)|`([^`]*)`/g, (_, first?: string, second?: string) => {
    inner.push(first ?? second ?? "")
    return "$OUTPUT"
  })
  return [outer, ...inner].join("\n")
}

/** Whether the command is a shell, or a file that may be a script. */
export const startsWithScript = ([first = "", second = ""]: ReadonlyArray<string>): boolean =>
  [first, usualEntrypoint.test(nameOf(first)) || wrapper.test(nameOf(first)) ? second : ""].some(
    (word) => shell.test(nameOf(word)) || /^[^-].*\.(sh|bash|py)$|^\.?\//.test(word),
  )
