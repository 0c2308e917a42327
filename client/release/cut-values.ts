// Judges the blank variables of which no release knows whether they had a value, because they are new in the files or the
// service has its spec from elsewhere. The deployed text is searched for something in the variable's place.

import type { StackSpecs } from "../../compose/convert.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import { type Change, diffSpecs } from "../../scheduler/spec-diff.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { hasTextAt } from "./cut-text.ts"
import { stackFilter } from "./namespace.ts"
import { configsOf, halvesOf, markWord, probe, type Reconvert } from "./variable-places.ts"

/**
 * The fields that are not deployed as the file has them, because they get a digest or a version. The image's name is
 * also in a label.
 */
const resolvedField = /\.(Image|SecretName|ConfigName)$/

/** A deployed service that the deploy changes. */
interface Changed {
  readonly spec: ServiceSpec
  /** The paths of the fields that change. */
  readonly paths: ReadonlyArray<string>
  /** The deployed contents of its configs, by target. */
  readonly configs: ReadonlyMap<string, string>
}

const changesOf = (before: ServiceSpec, after: ServiceSpec): ReadonlyArray<Change> =>
  diffSpecs(before, after, (network) => network).filter(({ path }) => !resolvedField.test(path))

export async function changedServices(
  engine: Engine,
  wanted: StackSpecs,
  deployed: ReadonlyArray<ServiceSpec>,
): Promise<ReadonlyArray<Changed>> {
  const hasConfigs = deployed.length > 0 && wanted.configs.length > 0
  const stored = hasConfigs ? await api.listConfigs(engine, { filters: [stackFilter(wanted.namespace)] }) : []
  const storedSpecs = stored.map(({ Spec }) => Spec)

  return deployed.flatMap((spec) => {
    const next = wanted.services.find(({ Name }) => Name === spec.Name)
    if (next === undefined) return []
    const paths = changesOf(spec, next).map(({ path }) => path)
    const nextConfigs = configsOf(next, wanted.configs)
    const configs = new Map(
      [...configsOf(spec, storedSpecs)].filter(([target, text]) => text !== nextConfigs.get(target)),
    )
    return paths.length + configs.size > 0 ? { spec, paths, configs } : []
  })
}

/** Each of these variables with the changed services that have a value in its place. `isUnknown` says which ones to search. */
export function cutValues(
  names: ReadonlyArray<string>,
  changed: ReadonlyArray<Changed>,
  reconvert: Reconvert,
  isUnknown: (variable: string, service: string) => boolean,
): ReadonlyArray<readonly [variable: string, services: ReadonlyArray<string>]> {
  const suspects = changed.filter(({ spec }) => names.some((name) => isUnknown(name, spec.Name)))
  const [first] = names
  if (first === undefined || suspects.length === 0) return []

  if (names.length > 1) {
    const marked = reconvert((name) => (names.includes(name) ? markWord : undefined))
    const mayBeCut = (before: string, after: string): boolean => before !== "" && after.includes(markWord)
    if (marked && !suspects.some((service) => hasCutValue(service, marked, mayBeCut))) return []
    return halvesOf(names).flatMap((half) => cutValues(half, suspects, reconvert, isUnknown))
  }

  const probed = probe(first, reconvert)
  if (probed === undefined) return []
  const isCut = (before: string, after: string): boolean => hasTextAt(before, after, probed.mark, isHiddenName(first))
  return [
    [first, suspects.filter((service) => hasCutValue(service, probed.marked, isCut)).map(({ spec }) => spec.Name)],
  ]
}

const isChangedIn = ({ paths }: Changed, path: string): boolean =>
  paths.some((other) => `${path}.`.startsWith(`${other}.`) || other.startsWith(`${path}.`))

function hasCutValue(
  service: Changed,
  marked: StackSpecs,
  isCut: (deployed: string, marked: string) => boolean,
): boolean {
  const { spec, configs } = service
  const next = marked.services.find(({ Name }) => Name === spec.Name)
  if (next === undefined) return false

  const nextConfigs = configsOf(next, marked.configs)
  return (
    changesOf(spec, next).some(
      ({ path, before, after }) => isChangedIn(service, path) && isCut(textOf(before), textOf(after)),
    ) || [...configs].some(([target, text]) => isCut(text, nextConfigs.get(target) ?? ""))
  )
}

/** A field's value as one text. The items of a list are separated by spaces, as in a command line. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(" ")
  return typeof value === "object" && value !== null ? JSON.stringify(value) : String(value ?? "")
}
