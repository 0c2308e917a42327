import type { SourceFile } from "../../compose/index.ts"
import { existsSync, realpathSync } from "../../core/platform/files.ts"
import { dirname, join, resolve } from "../../core/platform/path.ts"
import type { Cli } from "../cli.ts"
import { CliError } from "../errors.ts"
import { withParts } from "../written.ts"
import { escaped } from "./report/junit.ts"
import { plain } from "./report/markdown.ts"

/** Shorter values say little, and stand in every report by chance. */
const length_min = 8
const confidential = /pass|pwd|secret|token|key|cred|auth/i
/** Where the shell stands and stood: a report names files there. */
const folders = new Set(["PWD", "OLDPWD"])

/**
 * Does something whose output others may read: reports become comments and pages. Values of the environment that the files name, or that sound like
 * secrets, are shown as their variables: "${NAME}".
 */
export async function withHiddenValues<A>(
  cli: Cli,
  files: ReadonlyArray<SourceFile>,
  act: (cli: Cli, hide: (text: string) => string) => Promise<A>,
): Promise<A> {
  const hide = hidingValues(
    files.flatMap(({ path, text }) => [path, text]),
    cli.env,
  )
  const hidden = (write: Cli["out"]) => (text: string | Uint8Array) =>
    write(typeof text === "string" ? hide(text) : text)
  try {
    return await act(withParts(cli, { out: hidden(cli.out), err: hidden(cli.err) }), hide)
  } catch (error) {
    // What is wrong with a stack, also when a thread has found it, is no fault of this program.
    const refusal = error instanceof Error && error.name === "StackError" ? new CliError(error.message) : error
    if (!(refusal instanceof CliError)) throw error
    throw new CliError(hide(unquoted(refusal.message, cli.cwd, files[0]?.path ?? "-")), refusal.exitCode)
  }
}

/** Also where a value is written as JSON, HTML or Markdown has it. */
export function hidingValues(texts: ReadonlyArray<string>, env: Cli["env"]): (text: string) => string {
  const named = new Set(texts.flatMap((text) => [...text.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name)))
  const forms = Object.entries(env).flatMap(([name, value = ""]): ReadonlyArray<readonly [string, string]> => {
    const isHidden = named.has(name) || (confidential.test(name) && !folders.has(name))
    // What the file says itself, or its name, is known to whoever sees it: "production" is no secret.
    if (value.length < length_min || !isHidden || texts.some((text) => text.includes(value))) return []
    const written = new Set([value, JSON.stringify(value).slice(1, -1), escaped(value), plain(value)])
    return [...written].map((form) => [form, `\${${name}}`])
  })
  // A value may be a part of another.
  forms.sort(([a], [b]) => b.length - a.length)
  return (text) => forms.reduce((shown, [form, name]) => shown.replaceAll(form, () => name), text)
}

/** What the system says of a file, and not what stands in it. */
const aboutFile = /^(no such|permission|is a|not a|too many|file name|nobody|nothing|larger|E[A-Z]+)/

/**
 * An error message without what it quotes of files that are none of a stack's: one may name any file of the machine that it is rehearsed on, and the message may
 * become a comment that everybody reads. `own`: the file that is rehearsed. Of what lies in its repository, or its folder, only environment files are not quoted.
 */
function unquoted(message: string, cwd: string, own: string): string {
  const folder = `${real(repositoryOf(dirname(resolve(cwd, own))))}/`
  const isForeign = (path: string): boolean => {
    const file = resolve(cwd, path)
    return existsSync(file) && !real(file).startsWith(folder)
  }
  let isHidden = false
  return message
    .split("\n")
    .flatMap((line) => {
      const [, file = "", place = "", text = ""] = /^([^\s:][^:]*)(:\d+(?::\d+)?): (.*)$/.exec(line) ?? []
      if (file !== "") isHidden = isForeign(file)
      else if (isHidden) return []
      if (isHidden) return [`${file}${place}: ${hint}`]
      // "invalid env file (/a/b): variable '...", "failed to read /a/b: line 1: ...", "/a/b is no snapshot: ..."
      const [all = "", before = "", path = "", after = "", rest = ""] =
        /^(.*?)(\/[^\s:()'"]+)([^:]*(?:: line \d+)?): (.+)$/.exec(text || line) ?? []
      if (all === "" || path === file || aboutFile.test(rest) || !existsSync(path)) return [line]
      isHidden = true
      return [`${file}${file && `${place}: `}${before}${path}${after}: ${hint}`]
    })
    .join("\n")
}

const hint = "this is not what is expected there (a rehearsal shows nothing of such files)"

/** The nearest folder above that is a Git repository; without any the folder itself. */
function repositoryOf(folder: string): string {
  for (let above = folder; ; above = dirname(above)) {
    if (existsSync(join(above, ".git"))) return above
    if (dirname(above) === above) return folder
  }
}

const real = (path: string): string => {
  try {
    return realpathSync(path)
  } catch {
    return path
  }
}
