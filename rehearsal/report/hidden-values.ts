import type { Caller } from "../../client/caller.ts"
import { CliError } from "../../client/errors.ts"
import type { ReadObserver } from "../../client/files/read.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { looksSecret } from "../../core/redaction/looks-secret.ts"
import { distinctPasswordsIn } from "./file-passwords.ts"
import { type OwnFiles, unquoted } from "./foreign-files.ts"
import { escaped } from "./junit.ts"
import { plain } from "./markdown.ts"

/** The shortest value that is hidden. Shorter ones reveal little, and would match words in every report. */
const length_min = 8
/**
 * The variables with the shell's current and previous folder. They are not hidden, because a report names files there.
 */
const folders = new Set(["PWD", "OLDPWD"])

type Output = Pick<Caller, "out" | "err">
type Hide = (text: string) => string

/**
 * Runs `act` with secrets hidden from its output, because reports become comments and pages that others read. Values of
 * variables that the files name, or that sound like secrets, are shown as "${NAME}". `act` must call its `onRead` for
 * each file.
 */
export async function withHiddenValues<A>(
  caller: Output & Pick<Caller, "env">,
  own: OwnFiles,
  act: (output: Output & Required<ReadObserver>, hide: Hide) => Promise<A>,
): Promise<A> {
  const read: Array<{ readonly path: string; readonly text: string }> = []
  let hiding: Hide | undefined
  const onRead = (path: string, bytes: Uint8Array): void => {
    const text = new TextDecoder().decode(bytes)
    if (read.some((file) => file.path === path && file.text === text)) return
    read.push({ path, text })
    hiding = undefined
  }
  const hide: Hide = (text) => {
    hiding ??= hidingValues(
      [...own.paths, ...read.flatMap((file) => (own.has(file.path) ? file.text : []))],
      caller.env,
      read.flatMap((file) => (own.has(file.path) ? [] : file.text)),
    )
    return hiding(text)
  }
  const hidden = (write: Caller["out"]) => (text: string | Uint8Array) =>
    write(typeof text === "string" ? hide(text) : text)
  try {
    return await act({ out: hidden(caller.out), err: hidden(caller.err), onRead }, hide)
  } catch (error) {
    // A StackError is a problem in the user's stack, not a defect of this program. It is matched by name, because it
    // may come from a worker thread.
    const refusal = error instanceof Error && error.name === "StackError" ? new CliError(error.message) : error
    if (!(refusal instanceof CliError)) throw error
    const paths = read.map(({ path }) => path)
    throw new CliError(hide(unquoted(refusal.message, own, paths)), refusal.exitCode)
  }
}

/**
 * Returns a function that hides variables and passwords. `texts` are public, except for their passwords. `foreign`
 * texts are not, and may set variables. Values are also found in their JSON, HTML or Markdown form.
 */
export function hidingValues(
  texts: ReadonlyArray<string>,
  env: Caller["env"],
  foreign: ReadonlyArray<string> = [],
): Hide {
  const named = namesIn([...texts, ...foreign])
  const assigned = foreign.flatMap(assignmentsIn)
  // One variable may be made of others. Iterating over a Set visits entries added meanwhile, so all are collected.
  const used = namesIn(texts)
  for (const name of used)
    for (const inner of namesIn(assigned.flatMap(([one, value]) => (one === name ? value : [])))) used.add(inner)
  const variables = [
    ...Object.entries(env).filter(
      ([name, value = ""]) => named.has(name) || (looksSecret({ name, value }) && !folders.has(name)),
    ),
    ...assigned.filter(([name]) => used.has(name)),
  ]
  // A value that also occurs in the public files or their names, such as "production", is no secret.
  const isSecret = (value: string): boolean => value.length >= length_min && !texts.some((text) => text.includes(value))
  const forms = variables.flatMap(([name, value = ""]) => {
    if (!isSecret(value)) return []
    const written = [value, JSON.stringify(value).slice(1, -1), escaped(value), plain(value)]
    const parts = randomPartsOf(value).filter(isSecret)
    return [...new Set([...written, ...parts])].map((form) => [form, name] as const)
  })
  const known = { variables: new Map(forms.reverse()), values: texts.flatMap(distinctPasswordsIn) }
  return (text) => hideSecrets(text, known)
}

/** Matches a variable that is interpolated, or that is listed without a value and so taken from the environment. */
const variable = /\$\{?(\w+)|(?:^ *(?:- +)?|[[{,] *)["']?([A-Z]\w+)(?=["']?:? *(?:$|[,\]}#]))/gm

const namesIn = (texts: ReadonlyArray<string>): Set<string> =>
  new Set(texts.flatMap((text) => [...text.matchAll(variable)].map(([, used, listed]) => used ?? listed ?? "")))

/**
 * The parts of a value that look random. They are hidden separately, because output may split a value at its colons,
 * quote it for a shell, or put it in lower case. Plain words and numbers occur in reports anyway.
 */
const randomPartsOf = (value: string): ReadonlyArray<string> =>
  (value.match(/[A-Za-z\d]+/g) ?? [])
    .filter((part) => !/^([A-Z]?[a-z]+|[A-Z]+|\d+)$/.test(part))
    .flatMap((part) => [part, part.toLowerCase()])

const assignmentsIn = (text: string): ReadonlyArray<readonly [name: string, value: string]> =>
  [...text.matchAll(/^[ \t]*(?:export )?(\w+)[ \t]*[=:][ \t]*(?:"([^"]*)"|'([^']*)'|(.*))/gm)].map(
    ([, name = "", double, single, bare = ""]) => [name, double ?? single ?? bare.replace(/ #.*/, "").trim()],
  )
