import { formatFloat } from "../core/go/strconv.ts"
import { Float, type Node, type Scalar, Timestamp } from "./document.ts"

/** Text of a scalar like Go's fmt.Sprint, as in environment variables, labels and driver options. */
export const scalarText = (value: Exclude<Scalar, null>): string => {
  if (value instanceof Float) return formatFloat(value.value)
  if (value instanceof Timestamp) return value.text
  return String(value)
}

/** Text of any value like Go's fmt.Sprint. */
export const goText = (node: Node): string => {
  if (node.kind === "scalar") return node.value === null ? "<nil>" : scalarText(node.value)
  if (node.kind === "sequence") return `[${node.items.map(goText).join(" ")}]`
  if (node.kind === "opaque") return "map[]"
  const fields = [...node.fields].sort(([a], [b]) => (a < b ? -1 : 1))
  return `map[${fields.map(([key, field]) => `${key}:${goText(field.node)}`).join(" ")}]`
}
