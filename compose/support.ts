import { file } from "./keys/file.ts"
import type { AnyKey, Attributes, Runner } from "./keys/key.ts"
import { rulesOf } from "./keys/rules.ts"
import { service } from "./keys/service.ts"
import { asSchema } from "./schema/navigate.ts"
import type { Schema } from "./schema/shapes.ts"
import { formats, schemaOf } from "./schema/validators.ts"

/* The table of keys in docs/compose.md, made of the attributes that the commands themselves go by. */

export interface Support {
  /** `services.*.ports.[].target`: `*` is any name, `[]` any item */
  readonly key: string
  /** in `drydock stack` (3.x), as in `docker stack` */
  readonly stack: string
  /** in `drydock stack --compat spec` */
  readonly spec: string
  /** in `drydock compose`: `config` prints all that is not refused */
  readonly compose: string
}

/** Every key that a schema names, with those of objects within. */
const keysOf = (schema: Schema | undefined, prefix = ""): ReadonlyArray<string> =>
  schema === undefined
    ? []
    : [
        ...Object.entries(schema.properties ?? {}).flatMap(([key, value]) => [
          prefix + key,
          ...keysOf(asSchema(value), `${prefix}${key}.`),
        ]),
        ...keysOf(asSchema(schema.items), `${prefix}[].`),
        ...Object.values(schema.patternProperties ?? {}).flatMap((value) => keysOf(asSchema(value), `${prefix}*.`)),
      ]

/** The attributes of the key at a path and of those around it, the innermost first. */
const along = (
  key: AnyKey | undefined,
  [name = "", ...rest]: ReadonlyArray<string>,
): ReadonlyArray<Attributes<unknown, unknown>> =>
  key === undefined ? [] : [...along(key.attributes.inner?.[name], rest), key.attributes]

const verdicts = { warning: "ignored with a warning", silent: "ignored silently, as by Docker" }

function supportOf(key: string, since: number, isInSpec: boolean): Support {
  const keys = along(file, key.split("."))
  const ignored = (runner: Runner) => keys.map((one) => one.ignored?.[runner]).find((how) => how !== undefined)
  const inSwarm = (runner: Runner): string => {
    const how = keys.some((one) => one.deprecated) ? "warning" : ignored(runner)
    return how === undefined || key === "services.*.restart" ? "supported" : verdicts[how]
  }
  const refused = keys.some((one) => one.forbidden) ? "refused: forbidden" : "refused"
  return {
    key,
    stack: since < 0 ? refused : inSwarm("stack") + (since === 0 ? "" : ` (since 3.${since})`),
    spec: isInSpec ? inSwarm("spec") : "refused",
    compose: !isInSpec ? "refused" : ignored("compose") ? "without effect" : "supported",
  }
}

export function supportTable(): ReadonlyArray<Support> {
  const versions = formats.filter((format) => format !== "spec").map((minor) => keysOf(schemaOf(minor)))
  const spec = keysOf(schemaOf("spec"))
  const forbidden = [...(rulesOf(service, (key) => key.forbidden)?.inner.keys() ?? [])].map(
    (key) => `services.*.${key}`,
  )
  const sinceOf = (key: string) => versions.findIndex((keys) => keys.includes(key))
  return [...new Set([...spec, ...versions.flat(), ...forbidden])]
    .sort()
    .map((key) => supportOf(key, sinceOf(key), spec.includes(key)))
}

/** The table in docs/compose.md. */
export const supportMarkdown = (): string =>
  [
    "| key | `stack` | `stack --compat spec` | `compose` |",
    "|---|---|---|---|",
    ...supportTable().map(({ key, stack, spec, compose }) => `| \`${key}\` | ${stack} | ${spec} | ${compose} |`),
    "",
  ].join("\n")
