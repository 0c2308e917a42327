import { hooksLabel, hooksOf } from "../../core/model/labels/values/hooks.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isSecretArgument, secretArgumentsIn, secretArgumentsOf } from "../../core/redaction/flags.ts"
import { masked, type Span } from "../../core/redaction/mask.ts"
import { isHostSetting, isRevision } from "../../core/redaction/public-settings.ts"
import { Redactor } from "../../core/redaction/redactor.ts"
import { type Setting, settingOf } from "../../core/redaction/settings.ts"
import { valuesOfSecret, valuesOfSetting } from "../../core/redaction/values.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"

/**
 * The fields whose texts a user chooses freely. Names and images stay as they are, even if a password happens to be
 * "postgres": scripts find their services by them.
 */
const freeFields = ["Env", "Command", "Args", "Cmd", "Test", "Labels", "Options", "DriverOpts"]

/** Whether Drydock or Docker generates a label from names and images, so that it is not redacted either. */
const isGenerated = (label: string): boolean => /^(drydock|com\.docker)\./.test(label) && label !== hooksLabel.name

/**
 * Returns the status with `***` in place of passwords: values that quotes from logs would hide too, and those after a
 * flag with a secret's name.
 */
export const withoutPasswords = (status: ClusterStatus): ClusterStatus => ({
  ...status,
  services: status.services.map(({ Spec, PreviousSpec, ...service }) => ({
    ...service,
    Spec: redactSpec(Spec),
    ...(PreviousSpec && { PreviousSpec: redactSpec(PreviousSpec) }),
  })),
})

function redactSpec(spec: ServiceSpec): ServiceSpec {
  const named = namedSecretsOf(spec)
  const hideKnown = (text: string): string => withoutSecrets(text, { spec: spec.TaskTemplate }, named)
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
        Object.entries(content).map(([name, value]) => [name, isGenerated(name) ? value : hideValue({ name, value })]),
      )
    if (field === "Env") return content.map(hideVariable)
    const beforeFirst = field === "Args" ? spec.TaskTemplate.ContainerSpec?.Command?.at(-1) : undefined
    return content.map((word, at) =>
      isSecretArgument(content[at - 1] ?? beforeFirst ?? "", word) ? "***" : hide(word),
    )
  }

  return JSON.parse(JSON.stringify(spec), hideField)
}

/**
 * Lists the values that a flag or a variable names as secrets. They may appear again without that name, as in
 * `redis-cli -a value`.
 */
function namedSecretsOf({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> {
  const { Command = [], Args = [], Env = [], Healthcheck } = TaskTemplate.ContainerSpec ?? {}
  const { PreStart = [], PostStart = [], PreStop = [] } = hooksOf(TaskTemplate)
  const hooks = [...PreStart, ...PostStart, ...PreStop]
  const variables = [...Env, ...hooks.flatMap((hook) => hook.Env ?? [])]
  const commands = [[...Command, ...Args], Healthcheck?.Test ?? [], variables, ...hooks.map(({ Cmd = [] }) => Cmd)]
  return [
    ...commands.flatMap(secretArgumentsOf).flatMap((value) => [...valuesOfSecret(value)]),
    ...variables.flatMap((variable) => [...valuesOfSetting(settingOf(variable))]),
  ]
}
