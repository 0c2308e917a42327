import { detail_max, type Incident } from "../../core/model/history.ts"
import { isSecretName, maskSecrets, urlPassword } from "../../core/secret-name.ts"
import { shortened } from "../../core/shown-text.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** Shorter values would match ordinary words and numbers. */
const secretLength_min = 4

/**
 * A failure with what a health check or the engine printed, on one line. A program may print its password, and the
 * history keeps this text, so the task's secrets are removed before it leaves the node.
 */
export function failureWithDetail(type: Incident["Type"], text: string, assignment: Assignment | undefined): Incident {
  let cleaned = text
  // The longest first: one may contain another.
  for (const secret of secretsOf(assignment).toSorted((a, b) => b.length - a.length))
    cleaned = cleaned.replaceAll(secret, "***")
  const line = maskSecrets(cleaned)
    .replace(/\p{Surrogate}/gu, "\ufffd")
    .replace(/\s+/g, " ")
    .trim()
  return line === "" ? { Type: type } : { Type: type, Detail: shortened(line, detail_max) }
}

function secretsOf(assignment: Assignment | undefined): ReadonlyArray<string> {
  const files = (assignment?.secrets ?? []).map(({ spec }) => Buffer.from(spec.Data ?? "", "base64").toString())
  const lines = files.flatMap((file) => file.split("\n"))
  // A secret is often a file of settings, of which a program prints only the value.
  const values = [...(assignment?.spec.ContainerSpec?.Env ?? []), ...lines].flatMap(secretValuesIn)
  return [...lines, ...values].map((value) => value.trim()).filter((value) => value.length >= secretLength_min)
}

/** What is secret in `NAME=value`, `name: value` or `"name": "value",`. */
function secretValuesIn(setting: string): ReadonlyArray<string> {
  const passwords = setting.match(urlPassword) ?? []
  // A variable's name may have a colon, and a value in YAML or JSON may have an equals sign.
  const values = ["=", ":"].flatMap((separator) => {
    const at = setting.indexOf(separator)
    if (at < 0 || !isSecretName(unquoted(setting.slice(0, at)))) return []
    const value = setting.slice(at + 1)
    return [value, unquoted(value)]
  })
  return [...passwords, ...values]
}

const unquoted = (text: string): string => text.trim().replace(/^(["'])(.*)\1,?$/s, "$2")
