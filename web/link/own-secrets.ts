import { parse } from "yaml"
import { listAt, objectAt } from "../../nodes/api/http/json.ts"
import type { Act } from "../../sim/session/run.ts"
import type { Files } from "../platform/files.ts"
import { dirname, home, resolve } from "../platform/path.ts"
import { logins } from "../platform/registry-auth.ts"
import { usedLogins } from "../shell/used-logins.ts"

/** Matches the file of `docker secret create NAME FILE`, of a root CA's key, or of a build's secret. */
const fileInLine = /(?: secret create .* |--ca-key[ =]|--secret[ =]\S*(?:src|source)=)'?([^\s',]+)(?='?$|[', ])/g

/** Matches a line of an environment file. Its groups are the name, the quote and the value. */
const assignment = /^(?:export +)?([\w.-]+) *= *(['"]?)(.*?)\2 *$/gm

/** The secrets or services that a compose file defines. Any other file has none. */
function definitionsIn(text: string, kind: "secrets" | "services"): ReadonlyArray<Readonly<Record<string, unknown>>> {
  try {
    return Object.values(objectAt(parse(text, { merge: true }), kind)).map((one) => objectAt(one))
  } catch {
    return []
  }
}

/** The absolute paths at which compose files put secrets into containers. */
export const secretTargetsIn = (files: Files): ReadonlyArray<string> =>
  Object.values(files)
    .flatMap((text) => definitionsIn(text, "services"))
    .flatMap((service) => listAt(service, "secrets").map((secret) => String(objectAt(secret).target)))
    .filter((target) => target.startsWith("/"))

/**
 * The secrets on the user's side of the terminal: registry logins, and the files and variables from which Docker's secrets
 * are made. A run has only those that were sent, as they were then.
 */
export function ownSecrets(
  files: Files,
  acts: ReadonlyArray<Act>,
  environment: Readonly<Record<string, string>>,
): ReadonlyArray<string> {
  const texts = new Map(Object.entries(files).map(([path, text]) => [resolve(home, path), text]))
  const assignments = [...texts.values()].flatMap((text) => [...text.matchAll(assignment)])
  const valuesOf = (name: string): ReadonlyArray<string> => [
    environment[name] ?? "",
    ...assignments.flatMap(([, assigned, , value = ""]) => (assigned === name ? value : [])),
  ]
  const defined = [...texts].flatMap(([path, text]) =>
    definitionsIn(text, "secrets").flatMap(({ file, environment: variable, content }) => [
      typeof file === "string" ? (texts.get(resolve(dirname(path), file)) ?? "") : "",
      typeof content === "string" ? content : "",
      ...(typeof variable === "string" ? valuesOf(variable) : []),
    ]),
  )
  // A line does not say in which folder it was typed.
  const named = acts
    .flatMap(({ line }) => Array.from(line.matchAll(fileInLine), ([, path = ""]) => path.replace(/^(\.*\/)+/, "")))
    .flatMap((name) => [...texts].flatMap(([path, text]) => (path.endsWith(`/${name}`) ? text : [])))
  const passwords = [...Object.values(logins()), ...usedLogins].flatMap(({ username, password = "" }) => [
    password,
    `${username}:${password}`,
  ])
  return [...defined, ...named, ...passwords]
}
