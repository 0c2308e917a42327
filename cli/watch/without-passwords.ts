import { hooksLabel } from "../../core/model/carried/hooks.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"

/**
 * The fields whose texts a user chooses freely. Names and images stay as they are, even if a password happens to be
 * "postgres": scripts find their services by them.
 */
const freeFields = ["Env", "Command", "Args", "Test", "Labels", "Options", "DriverOpts"]

/** Drydock and Docker write these themselves, from such names. */
const isGenerated = (label: string): boolean => /^(drydock|com\.docker)\./.test(label) && label !== hooksLabel.name

/** The status with all its fields, and `***` for what the quotes of logs would hide too. */
export const withoutPasswords = (status: ClusterStatus): ClusterStatus => ({
  ...status,
  services: status.services.map(({ Spec, PreviousSpec, ...service }) => ({
    ...service,
    Spec: redactSpec(Spec),
    ...(PreviousSpec && { PreviousSpec: redactSpec(PreviousSpec) }),
  })),
})

function redactSpec(spec: ServiceSpec): ServiceSpec {
  const hide = (text: string): string => withoutSecrets(text, { spec: spec.TaskTemplate })
  const hideValue = (name: string, value: string): string =>
    name !== hooksLabel.name && isHiddenName(name) && value !== "" ? "***" : hide(value)
  const hideVariable = (variable: string): string =>
    variable.replace(/^([^=]*)=(.*)$/s, (_, name: string, value: string) => `${name}=${hideValue(name, value)}`)

  return JSON.parse(JSON.stringify(spec), (field, value: unknown) => {
    if (!freeFields.includes(field) || typeof value !== "object" || value === null) return value
    if (Array.isArray(value)) return value.map(field === "Env" ? hideVariable : hide)
    return Object.fromEntries(
      Object.entries(value).map(([name, text]) => [name, isGenerated(name) ? text : hideValue(name, text)]),
    )
  })
}
