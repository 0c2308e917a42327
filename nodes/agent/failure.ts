import { hooksOf } from "../../core/model/carried/hooks.ts"
import { detail_max, type Incident } from "../../core/model/history.ts"
import { isSecretName, maskSecrets, urlPassword } from "../../core/secret-name.ts"
import { shortened } from "../../core/shown-text.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** Where a task has its secrets. */
export type Secrets = Pick<Assignment, "spec" | "secrets">

/** Shorter values would match ordinary words and numbers. */
export const secretLength_min = 4

/**
 * A failure with what a health check or the engine printed, on one line. A program may print its password, and the
 * history keeps this text, so the task's secrets are removed before it leaves the node.
 */
export function failureWithDetail(type: Incident["Type"], text: string, assignment: Secrets | undefined): Incident {
  const line = withoutSecrets(text, assignment)
    .replace(/\p{Surrogate}/gu, "\ufffd")
    .replace(/\s+/g, " ")
    .trim()
  return line === "" ? { Type: type } : { Type: type, Detail: shortened(line, detail_max) }
}

export const withoutSecrets = (text: string, assignment: Secrets | undefined): string =>
  maskSecrets(withoutSecretValues(text, assignment))

/** Only the task's own secrets, and not what merely looks like one. */
export const withoutSecretValues = (text: string, assignment: Secrets | undefined): string =>
  without(secretsOf(assignment), text)

/**
 * An engine's error, which may quote the options of a volume or a log driver. The task's other secrets never appear
 * there, and one such as POSTGRES_PASSWORD=postgres would only hide the name of its image.
 */
export const withoutDriverSecrets = (error: string, assignment: Secrets | undefined): string =>
  without(driverSettings(assignment).flatMap(secretValuesIn), error)

function without(secrets: ReadonlyArray<string>, text: string): string {
  const values = secrets.map((value) => value.trim()).filter((value) => value.length >= secretLength_min)
  // The longest first: one may contain another.
  return values.sort((a, b) => b.length - a.length).reduce((cleaned, value) => cleaned.replaceAll(value, "***"), text)
}

/** An option may itself be a list of settings: `o: "username=me,password=secret"`. */
function driverSettings(assignment: Secrets | undefined): ReadonlyArray<string> {
  const { ContainerSpec, LogDriver } = assignment?.spec ?? {}
  const drivers = [LogDriver, ...(ContainerSpec?.Mounts ?? []).map(({ VolumeOptions }) => VolumeOptions?.DriverConfig)]
  const options = drivers.flatMap((driver) => Object.entries(driver?.Options ?? {}))
  return options.flatMap(([name, value]) => [`${name}=${value}`, ...value.split(",")])
}

function secretsOf(assignment: Secrets | undefined): ReadonlyArray<string> {
  const files = (assignment?.secrets ?? []).map(({ spec }) => Buffer.from(spec.Data ?? "", "base64").toString())
  const lines = files.flatMap((file) => file.split("\n"))
  const { PreStart = [], PostStart = [], PreStop = [] } = hooksOf(assignment?.spec)
  const processes = [assignment?.spec.ContainerSpec, ...PreStart, ...PostStart, ...PreStop]
  const variables = processes.flatMap((one) => one?.Env ?? [])
  // A secret is often a file of settings, of which a program prints only the value.
  const settings = [...variables, ...driverSettings(assignment), ...lines]
  const values = [...lines, ...settings.flatMap(secretValuesIn), ...lines.flatMap(longValuesIn)]
  return [...new Set([...values, ...files.flatMap(encodingsOf)])]
}

/** A secret as it appears in a URL, in JSON and in base64. */
function encodingsOf(file: string): ReadonlyArray<string> {
  const value = file.trim()
  const inBase64 = [file, value].map((text) => Buffer.from(text).toString("base64"))
  return [encodeURIComponent(value), JSON.stringify(value).slice(1, -1), ...inBase64]
}

/** A word that is long enough for a password. The group matches if it is the name of a setting or of a tag. */
const longWord = /[^\s"'=:,;<>@&{}[\]]{8,}(?=(["']?\s*(?:[:>]|=\s*["']?\w))?)/g

/** In a secret, any value may be the password, whatever its name and the format of the file. */
const longValuesIn = (line: string): ReadonlyArray<string> =>
  [...line.matchAll(longWord)].flatMap(([word, afterName]) => (afterName === undefined ? word : []))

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
