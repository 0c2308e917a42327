import { CliError } from "../../client/errors.ts"

/**
 * Label that makes an object part of a stack. Duplicated from compose/, because loading that would slow down `stack
 * ls`.
 */
export const namespaceLabel = "com.docker.stack.namespace"

export const stackFilter = (stack: string): readonly [string, string] => ["label", `${namespaceLabel}=${stack}`]

export function checkStackName(name: string): string {
  if (name.replace(/^[\s"']+|[\s"']+$/g, "") === "") throw new CliError(`invalid stack name: ${JSON.stringify(name)}`)
  return name
}
