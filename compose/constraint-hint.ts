import { locationAt, mappingOf, nodeAt } from "./document.ts"
import { variablesOf } from "./interpolate/variables.ts"
import type { LoadedStack } from "./load.ts"

/** Matches Docker's error messages for a constraint that it cannot parse. */
const invalidConstraint = /(key|value) '.*' is invalid|constraint expected one operator/

/**
 * Adds a hint to the managers' error about an invalid constraint, which names the constraints that use an unset
 * variable. The managers cannot know that, because they see only the interpolated text.
 */
export function withConstraintHint(message: string, { documents, forDeploy }: LoadedStack): string {
  if (!invalidConstraint.test(message)) return message
  const hints = documents.flatMap((document) =>
    [...mappingOf(nodeAt(document.root, ["services"])).values()].flatMap(({ node }) => {
      const constraints = nodeAt(node, ["deploy", "placement", "constraints"])
      return (constraints?.kind === "sequence" ? constraints.items : []).flatMap((item) => {
        const { file, line } = locationAt(document, item.at)
        return [...variablesOf(item).values()]
          .filter((variable) => forDeploy?.unset.has(variable.name) && variable.default === "")
          .map(({ name }) => `${file}:${line}: this constraint uses $${name}, which is not set`)
      })
    }),
  )
  return [message, ...new Set(hints)].join("\n")
}
