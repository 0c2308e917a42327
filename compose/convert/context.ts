import { namespaceLabel } from "../../core/model/stack.ts"
import type { StackConfig } from "../config.ts"
import type { Document, Path } from "../document.ts"
import { locationAt, nodeAt, positionOf } from "../document.ts"
import type { ComposeError, SourceLocation } from "../errors.ts"
import type { ReadFile } from "../load.ts"
import { recordOf } from "./values.ts"

export interface ConvertContext {
  readonly namespace: string
  readonly config: StackConfig
  readonly documents: ReadonlyArray<Document>
  readonly readFile: ReadFile
  readonly errors: Array<ComposeError>
}

/** The location of a path in the last file that has it. If no file does, the location of its parent. */
export const placeOf = (documents: ReadonlyArray<Document>, path: Path): SourceLocation => {
  const holder = documents.findLast((document) => nodeAt(document.root, path) !== undefined)
  if (holder !== undefined) return locationAt(holder, positionOf(holder.root, path))
  if (path.length > 0) return placeOf(documents, path.slice(0, -1))
  return { file: "-", line: 1, column: 1, source: "" }
}

export const refuse = (context: ConvertContext, path: Path, message: string): undefined => {
  context.errors.push({ kind: "conversion", message, location: placeOf(context.documents, path) })
  return undefined
}

export { descope, imageLabel, namespaceLabel, scope } from "../../core/model/stack.ts"

export const stackLabels = (
  namespace: string,
  labels: ReadonlyMap<string, string> | undefined,
): Readonly<Record<string, string>> => recordOf(new Map([...(labels ?? []), [namespaceLabel, namespace]]))

/** `{key: value}`, or nothing if the value is undefined, since the API uses missing keys for defaults. */
export const given = <K extends string, V>(key: K, value: V | undefined): { readonly [P in K]?: V } => {
  const entry: { [P in K]?: V } = {}
  if (value !== undefined) entry[key] = value
  return entry
}
