import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { convertStack } from "../../compose/index.ts"
import { network } from "../../compose/keys/file.ts"
import type { AnyKey } from "../../compose/keys/key.ts"
import { service } from "../../compose/keys/service.ts"
import { duration, type GoType } from "../../core/go/json/types.ts"
import { load, web } from "./helper.ts"

/** A value in a stack for a member of this type, and what the member becomes. Structs have none: their keys are tried. */
function sampleFor({ name, shape }: GoType<unknown>): readonly [unknown, unknown] | undefined {
  if (shape.of === "number") return name === duration.name ? ["7s", 7e9] : [7n, 7]
  if (shape.of === "bool") return [true, true]
  if (shape.of === "texts") return [new Map([["a", "b"]]), { a: "b" }]
  if (shape.of === "list") return shape.item.shape.of === "text" ? [["a"], ["a"]] : undefined
  return shape.of === "struct" ? undefined : ["some", "some"]
}

type Case = readonly [path: string, value: object, json: string]

const casesWithin = (key: AnyKey): ReadonlyArray<Case> =>
  Object.entries(key.attributes.inner ?? {}).flatMap(([name, inner]): ReadonlyArray<Case> => {
    // A step with further keys is converted as a service of its own.
    if (name === "pre_start") return []
    const around = (value: unknown) =>
      name === "[]" ? [value] : name === "*" ? new Map([["default", value]]) : { [name]: value }
    const { target } = inner.attributes
    const type = target?.type.shape.of === "struct" && !target.convert && target.type.shape.members[target.member]
    const sample = type && sampleFor(type)
    if (sample) return [[name, around(sample[0]), `"${target?.member}":${JSON.stringify(sample[1])}`]]
    return casesWithin(inner).map(([path, value, json]) => [`${name}.${path}`, around(value), json])
  })

function deployed(ofService: object, ofNetwork: object): string {
  const loaded = load(web("image: x"))
  const config = {
    ...loaded.config,
    services: new Map([["web", { image: "x", ...ofService }]]),
    networks: new Map([["default", ofNetwork]]),
  }
  return JSON.stringify(
    Result.getOrThrow(convertStack({ ...loaded, config }, { namespace: "shop", readFile: Result.fail })),
  )
}

// A failure means that compose/convert/ does not call `convertKeys` for this table and this API type yet.
it.each(casesWithin(service))("a service's %s sets the member that its key names", (_, value, json) => {
  expect(deployed(value, {})).toContain(json)
})

it.each(casesWithin(network))("a network's %s sets the member that its key names", (_, value, json) => {
  expect(deployed({}, value)).toContain(json)
})
