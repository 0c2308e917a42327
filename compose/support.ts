import { stepKeys } from "./keys/build.ts"
import { file } from "./keys/file.ts"
import type { AnyKey, Attributes, Runner } from "./keys/key.ts"
import { rulesOf } from "./keys/rules.ts"
import { service } from "./keys/service.ts"
import { asSchema } from "./schema/navigate.ts"
import type { Schema } from "./schema/shapes.ts"
import { formats, schemaOf } from "./schema/validators.ts"

/* The table of keys in docs/reference/compose.md, generated from the same attributes that the commands use. */

export interface Support {
  /** The key's path, such as `services.*.ports.[].target`. `*` is any name, and `[]` any item. */
  readonly key: string
  /** The key's status in `drydock stack` (3.x), which is the same as in `docker stack`. */
  readonly stack: string
  /** The key's status in `drydock stack --compat spec`. */
  readonly spec: string
  /** The key's status in `drydock compose`, whose `config` prints every key that is not refused. */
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

/**
 * The keys whose status with `--compat spec` is not "supported", by status. An entry also covers the keys nested in it.
 * "supported" means that test/live/compose-keys.test.ts gets the same container from docker compose and from a stack;
 * "not compared" means that there is no such test.
 */
const otherInSpec: Readonly<Record<string, ReadonlyArray<string>>> = {
  "not compared": [
    ...["configs", "secrets"].flatMap((kind) => ["external", "labels", "name"].map((key) => `${kind}.*.${key}`)),
    ...["attachable", "driver", "driver_opts", "enable_ipv6", "external", "ipam.driver"].map(
      (key) => `networks.*.${key}`,
    ),
    ...["gpus", "deploy.resources.reservations.devices"].flatMap((key) => [
      `services.*.${key}.[].count`,
      `services.*.${key}.[].options`,
    ]),
    ...["mem_swappiness", "memswap_limit", "networks.*.driver_opts", "pre_start"].map((key) => `services.*.${key}`),
    "services.*.volumes.[].bind.recursive",
    "services.*.volumes.[].tmpfs.mode",
    "volumes.*.external",
    "jobs",
  ],
  "for placement only": ["services.*.mem_reservation", "services.*.deploy.resources.reservations.memory"],
  "without effect": [
    "services.*.pull_refresh_after",
    "services.*.volumes.[].bind.create_host_path",
    "services.*.volumes.[].consistency",
  ],
  refused: ["services.*.storage_opt", "services.*.volumes.[].image"],
}

/**
 * The status of a key that `--compat spec` does not ignore. If `compose` ignores it, there is nothing to compare with.
 */
function statusInSpec(key: string, isInCompose: boolean): string {
  const covers = (outer: string): boolean => key === outer || key.startsWith(`${outer}.`)
  const [status] = Object.entries(otherInSpec).find(([, keys]) => keys.some(covers)) ?? []
  return status ?? (isInCompose ? "supported" : "not compared")
}

function supportOf(key: string, since: number, isInSpec: boolean): Support {
  const keys = along(file, key.split("."))
  const ignored = (runner: Runner) => keys.map((one) => one.ignored?.[runner]).find((how) => how !== undefined)
  const inSwarm = (runner: Runner): string => {
    const how = keys.some((one) => one.deprecated) ? "warning" : ignored(runner)
    return how === undefined || key === "services.*.restart" ? "supported" : "ignored with a warning"
  }
  const refused = keys.some((one) => one.forbidden) ? "refused: forbidden" : "refused"
  const inSpec = inSwarm("spec") === "supported" ? statusInSpec(key, !ignored("compose")) : inSwarm("spec")
  return {
    key,
    stack: since < 0 ? refused : inSwarm("stack") + (since === 0 ? "" : ` (since 3.${since})`),
    spec: isInSpec ? inSpec : "refused",
    compose: !isInSpec ? "refused" : ignored("compose") ? "without effect" : "supported",
  }
}

export function supportTable(): ReadonlyArray<Support> {
  const versions = formats.filter((format) => format !== "spec").map((minor) => keysOf(schemaOf(minor)))
  // Keys that jobs and steps share with services are listed only once, under services.
  const isRepeated = (key: string): boolean =>
    /^jobs\.\*\.(?!triggers)/.test(key) || !((/\.pre_start\.\[\]\.(\w+)/.exec(key)?.[1] ?? "image") in stepKeys)
  const spec = keysOf(schemaOf("spec")).filter((key) => !isRepeated(key))
  const forbidden = [...(rulesOf(service, (key) => key.forbidden)?.inner.keys() ?? [])].map(
    (key) => `services.*.${key}`,
  )
  const sinceOf = (key: string) => versions.findIndex((keys) => keys.includes(key))
  return [...new Set([...spec, ...versions.flat(), ...forbidden])]
    .sort()
    .map((key) => supportOf(key, sinceOf(key), spec.includes(key)))
}

const sincePart = / \(since (.*)\)$/

/**
 * The table in docs/reference/compose.md: a row for each combination of statuses. A key with the same statuses as its
 * parent is left out.
 */
export function supportMarkdown(inDeploy: (support: Support) => string): string {
  const statusesOf = (support: Support): string => {
    const stack = support.stack.replace(sincePart, "").replace(": forbidden", "")
    return [stack, support.spec, inDeploy(support), support.compose].join(" | ")
  }
  const all = supportTable()
  const rows = new Map<string, ReadonlyArray<string>>()
  for (const support of all) {
    const outer = all.findLast(({ key }) => key !== "services" && support.key.startsWith(`${key}.`))
    const since = sincePart.exec(support.stack)?.[1]
    const isNewer = since !== undefined && since !== sincePart.exec(outer?.stack ?? "")?.[1]
    const statuses = statusesOf(support)
    if (outer && statusesOf(outer) === statuses && !isNewer) continue
    const name = support.key.replace("services.*.", ".").replaceAll(".[]", "")
    rows.set(statuses, [...(rows.get(statuses) ?? []), `\`${name}\`${isNewer ? ` (${since})` : ""}`])
  }
  const lines = [...rows]
    .sort(([a], [b]) => (a < b ? 1 : -1))
    .map(([statuses, names]) => `| ${statuses} | ${names.join(", ")} |`)
  return [
    "| `stack` | `stack --compat spec` | `deploy` | `compose` | keys |",
    "|---|---|---|---|---|",
    ...lines,
    "",
  ].join("\n")
}
