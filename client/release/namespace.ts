import { namespaceLabel } from "../../core/model/stack.ts"
import { CliError } from "../errors.ts"

export { namespaceLabel }

export const stackFilter = (stack: string): readonly [string, string] => ["label", `${namespaceLabel}=${stack}`]

export function checkStackName(name: string): string {
  if (name.replace(/^[\s"']+|[\s"']+$/g, "") === "") throw new CliError(`invalid stack name: ${JSON.stringify(name)}`)
  return name
}
