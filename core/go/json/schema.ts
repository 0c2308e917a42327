import * as Schema from "effect/Schema"
import type { GoType, Shape } from "./types.ts"

/**
 * The schema of a type's stored values. It includes `own` members and those of every API level, not only what Go would
 * print.
 */
// The cast holds because the shape is that of A.
export const schemaOf = <A>(type: GoType<A>): Schema.Codec<A> => schemaFor(type.shape) as Schema.Codec<A>

function schemaFor(shape: Shape): Schema.Codec<unknown> {
  switch (shape.of) {
    case "text":
      return Schema.String
    case "number":
      return Schema.Number
    case "bool":
      return Schema.Boolean
    case "texts":
      return Schema.Record(Schema.String, Schema.String)
    case "words":
      return Schema.Literals(shape.words)
    case "list":
      return Schema.Array(schemaOf(shape.item))
    case "struct":
      return Schema.Struct(
        Object.fromEntries(
          Object.entries(shape.members).map(([member, type]) => [
            member,
            "always" in type ? schemaOf(type) : Schema.optionalKey(schemaOf(type)),
          ]),
        ),
      )
  }
}
