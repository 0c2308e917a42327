// Specs of services and their changes, with `***` in place of passwords.

import { hooksLabel } from "../../core/model/labels/values/hooks.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { secretsInCommands } from "../../core/redaction/commands.ts"
import { isSecretArgument, secretArgumentsIn } from "../../core/redaction/flags.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { masked, type Span } from "../../core/redaction/mask.ts"
import { isHostSetting, isRevision } from "../../core/redaction/public-settings.ts"
import { Redactor } from "../../core/redaction/redactor.ts"
import type { Setting } from "../../core/redaction/settings.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import type { Change } from "../../scheduler/spec-diff.ts"
import { secretsOf } from "../agent/failure.ts"

/**
 * The fields whose texts a user chooses freely. Names and images stay as they are, even if a password happens to be
 * "postgres": scripts find their services by them.
 */
const freeFields = ["Env", "Command", "Args", "Cmd", "Test", "Labels", "Options", "DriverOpts"]

/** Whether Drydock or Docker generates a label from names and images, so that it is not redacted either. */
const isGenerated = (label: string): boolean => /^(drydock|com\.docker)\./.test(label) && label !== hooksLabel.name

/** Returns a spec without the values that quotes from logs would hide, and those after a flag with a secret's name. */
export const redactedSpec = (spec: ServiceSpec): ServiceSpec => JSON.parse(JSON.stringify(spec), hiderFor([spec]))

/**
 * A change as "before -> after" in JSON, without secrets. `specs` are the service's old and new one, whose passwords may
 * appear in the change without a name. `absent` is the word for a value that does not exist.
 */
export function shownChange(
  { path, before, after }: Change,
  specs: ReadonlyArray<ServiceSpec>,
  absent: string,
): string {
  const hideField = hiderFor(specs)
  const [, mapping, key] = /(?:^|\.)(Env|Labels|Options|DriverOpts)\.(.*)$/s.exec(path) ?? []
  function shown(value: unknown): string {
    if (value === undefined) return absent
    const field = path.slice(path.lastIndexOf(".") + 1)
    const whole = mapping && key ? { Labels: { [key]: value } } : { [field]: value }
    const hidden = JSON.parse(JSON.stringify(whole), hideField)
    return JSON.stringify(mapping && key ? hidden.Labels[key] : hidden[field])
  }
  const [from, to] = [shown(before), shown(after)]
  return from === to ? "changed (hidden)" : `${from} -> ${to}`
}

/** Returns a reviver for `JSON.parse` that hides secrets in the free fields of these specs, or of parts of them. */
function hiderFor(specs: ReadonlyArray<ServiceSpec>): (field: string, content: unknown) => unknown {
  const known = specs.flatMap(({ TaskTemplate }) => [...secretsOf({ spec: TaskTemplate })])
  const named = specs.flatMap(({ TaskTemplate }) => secretsInCommands(TaskTemplate))
  const hideKnown = (text: string): string => hideSecrets(text, { values: known })
  const hide = (text: string): string => {
    // A word that is hidden by its value stays for now, because it may be the start of a longer secret.
    const isUnknown = ({ start, end }: Span): boolean => hideKnown(text.slice(start, end)) !== "***"
    return hideKnown(masked(text, [...secretArgumentsIn(text)].filter(isUnknown)))
  }
  const hideValue = ({ name, value }: Setting): string => {
    if (name === hooksLabel.name) return hideKnown(JSON.stringify(hooksLabel.value({ [name]: value }), hideField))
    if (isHiddenName(name) && value !== "") return "***"
    if (isRevision({ name, value }) && new Redactor(named).redact(value) === value) return value
    return isHostSetting({ name, value }) ? value : hide(value)
  }
  const hideVariable = (variable: string): string =>
    variable.replace(/^([^=]*)=(.*)$/s, (_, name: string, value: string) => `${name}=${hideValue({ name, value })}`)

  function hideField(field: string, content: unknown): unknown {
    if (!freeFields.includes(field) || typeof content !== "object" || content === null) return content
    if (!Array.isArray(content))
      return Object.fromEntries(
        Object.entries(content).map(([name, value]) => [
          name,
          isGenerated(name) || typeof value !== "string" ? value : hideValue({ name, value }),
        ]),
      )
    if (field === "Env") return content.map(hideVariable)
    const commandEnds = field === "Args" ? specs.map((spec) => spec.TaskTemplate.ContainerSpec?.Command?.at(-1)) : []
    return content.map((word, at) => {
      const before = at === 0 ? commandEnds : [content[at - 1]]
      return before.some((flag = "") => isSecretArgument(flag, word)) ? "***" : hide(word)
    })
  }
  return hideField
}
