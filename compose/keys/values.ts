import { formatFloat } from "../../core/go/strconv.ts"
import { type Decoder, type Lines, orNone, type Whole } from "../decoder.ts"
import { toBoolean, toFloat } from "../interpolate/casts.ts"
import * as json from "../schema/shapes.ts"
import * as merge from "../spec/merge.ts"
import * as unique from "../spec/unique.ts"
import * as spec from "../spec/values.ts"
import { append, mapping, optionalOverride } from "../stack/merge.ts"
import * as stack from "../stack/values.ts"
import { byDialect } from "./collections.ts"
import { Key } from "./key.ts"

/*
 * The kinds of values that keys have. Zero and empty values are the same as none, except in the kinds called
 * `given...`. Under the Compose Specification, a string may stand wherever a number or a boolean is meant.
 */

/** A value with its decoders and schemas: first those of stack files, then those of the Compose Specification. */
const value = <A>(ofStack: Decoder<A>, ofSpec: Decoder<A>, schema: json.Schema, specSchema = schema): Key<A, A> =>
  new Key<A, A>({
    stack: { schema: () => schema, decode: ofStack },
    spec: { schema: specSchema, decode: ofSpec },
    toStack: (same) => same,
  })

const stackValue = <S>(decode: Decoder<S>, type: string): Key<S, never> =>
  new Key<S, never>({ stack: { schema: () => json.type(type), decode } })

/** A value that only the Compose Specification has. */
export const specValue = <P>(decode: Decoder<P>, schema: json.Schema): Key<never, P> =>
  new Key<never, P>({ spec: { schema, decode } })

const scalar = <A>(ofStack: Decoder<A>, ofSpec: Decoder<A>, type: string): Key<A, A> =>
  value(ofStack, ofSpec, json.type(type), json.type(type, "string"))

export const text = value(stack.text, spec.text, json.text)
export const oneOf = (...words: Lines): Key<string, string> => text.schema(() => ({ ...json.text, enum: words }))
export const matching = (pattern: string): Key<string, string> => text.spec({ schema: { ...json.text, pattern } })

export const boolean = scalar(stack.boolean, spec.boolean, "boolean")
export const givenBoolean = scalar(stack.givenBoolean, spec.givenBoolean, "boolean")
export const castBoolean = boolean.cast(toBoolean)
/** A boolean that cannot be written as a string. */
export const strictBoolean = specValue(spec.boolean, json.type("boolean"))

export const integer = scalar(stack.signed, spec.integer, "integer")
export const givenInteger = scalar(stack.givenUnsigned, spec.givenInteger, "integer")
export const unsigned = scalar(stack.unsigned, spec.unsigned(64), "integer")
export const givenUnsigned = scalar(stack.givenUnsigned, spec.givenUnsigned(64), "integer")
export const unsigned32 = byDialect(
  stackValue(stack.unsigned32, "integer"),
  integer.spec({ decode: spec.unsigned(32) }),
  Number,
)

/** A whole number whose schema lets fractions pass. */
export const truncated = (key: Key<Whole, Whole>): Key<Whole, Whole> =>
  key.stackSchema(() => json.type("number")).spec({ schema: json.numberOrText })

export const float = specValue(spec.float, json.numberOrText)
export const cpus = byDialect(text, float, ({ value }) => formatFloat(value))
export const ratio = byDialect(stackValue(stack.ratio, "number"), float, ({ value }) => value).cast(toFloat)
export const fileMode = byDialect(
  stackValue(stack.givenUnsigned32, "number"),
  specValue(spec.mode, json.numberOrText),
  (octal) => Number.parseInt(octal, 8),
)

/** A size, decoded to its number of bytes as a decimal string, such as "67108864". */
export const bytes = value(stack.bytes, spec.bytes, json.text)
/** A size that may also be written as a number. */
export const size = bytes.schema(() => json.numberOrText)
export const wholeSize = bytes.schema(() => json.type("integer", "string"))

/** A duration in Go's format, such as "1m30s". */
export const duration = value(stack.duration, spec.duration, json.duration, json.text)
export const givenDuration = value(stack.givenDuration, spec.givenDuration, json.duration, json.text).stack({
  merge: optionalOverride,
})

export const textList = value(stack.lines, spec.lines, json.listOf(json.text)).stack({ merge: append })
/** A list in which one file may not repeat an item. */
export const textSet = textList.schema(json.unique)
export const textOrSet = textSet.schema(json.orText).stack({ decode: stack.lineOrLines })
export const textOrNumberSet = textSet.schema((schema) => ({ ...schema, items: json.type("string", "number") }))
/** A `textSet` from which duplicates are also removed after files are merged. */
export const nameSet = textSet.spec({ unique: unique.byName })

/**
 * The merge rules for a key written as `{k: v}`, `[k=v]` or `k`. Files are merged name by name, whichever form each
 * uses.
 */
export const mergedByName = { merge: merge.asLists, unique: unique.byName }

const pairsOf = (...types: Lines) => json.mappingOrList(json.type(...types))
const pairSchemas = [pairsOf("string", "number", "null"), pairsOf("string", "number", "boolean", "null")] as const

/** Pairs of names and values, written as `{k: v}` or `[k=v]`. */
export const pairs = value(stack.texts, spec.texts, ...pairSchemas).stack({ merge: mapping })
export const labels = pairs.spec(mergedByName)
/** Pairs in which a name may have no value. */
export const variables = value(stack.optionalTexts, spec.optionalTexts, ...pairSchemas).stack({ merge: mapping })
export const driverOptions = pairs.schema(() => json.mappingOf(json.type("string", "number")))

/** The entries of `extra_hosts`, decoded as `host:ip` in a stack and `host=ip` in a project. */
export const hosts = value(stack.hosts, spec.hosts, pairSchemas[0], json.mappingOrList(json.textOrTexts))
  .stack({ merge: append })
  .spec({ merge: merge.hosts })
  .converted((entries) => entries.map((entry) => entry.replace("=", ":")))

export const command = value(stack.command, spec.command, json.textOrTexts, {
  ...json.textOrTexts,
  ...json.firstOf("null", "string", "array"),
})
  .spec({ merge: merge.override })
  .converted(orNone)

export const healthTest = value(stack.healthTest, spec.healthTest, json.textOrTexts)
  .stack({ merge: append })
  .spec({ merge: merge.override })
