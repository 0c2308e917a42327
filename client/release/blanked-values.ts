/*
 * Refuses a deploy in which a missing variable would empty or cut a value that is in use.
 *
 * The files are converted again with a mark in the place of each blank variable, which shows the fields that it is in.
 * A release records which variables had a value. Where none says so, because the variable is new in the files or the
 * service has its spec from elsewhere, the deployed text is searched for something in the place of the mark.
 */

import type { StackSpecs } from "../../compose/convert.ts"
import type { StandIn } from "../../compose/interpolate/lookup.ts"
import { listed } from "../../core/counted.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, type UsedVariables } from "../../core/model/stack.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { StackHistory } from "../../nodes/protocol/release.ts"
import { type Change, diffSpecs } from "../../scheduler/spec-diff.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { hasTextAt } from "./cut-text.ts"
import { stackFilter } from "./namespace.ts"

/** Converts the files again with a stand-in for their blank variables. Undefined if they are then invalid. */
export type Reconvert = (standIn: StandIn) => StackSpecs | undefined

const word = "drydockblank"

/** Values for a variable, each with its mark in the specs. The first that the files accept is used. */
const probes: ReadonlyArray<readonly [value: string, mark: string]> = [
  [word, word],
  ["54321", "54321"],
  ["127.0.2.231", "127.0.2.231"],
  ["127.0.2.231:", "127.0.2.231"],
  ["54321:", "54321"],
  [`/${word}`, `/${word}`],
  [`:${word}`, `:${word}`],
  // A port's protocol leaves no mark, and is found only for a variable that is known to have had a value.
  ["/udp", word],
]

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

/** Notes the variables that files use while they are loaded with `standIn`. */
export class VariableUses {
  readonly #set = new Set<string>()
  readonly #blank = new Map<string, string | undefined>()

  readonly standIn: StandIn = (name, value) => {
    if (value) this.#set.add(name)
    else this.#blank.set(name, value)
    return undefined
  }

  /** The blank ones that may not be meant, with their values. CI systems pass a missing secret as an empty variable. */
  get missing(): ReadonlyArray<readonly [name: string, value: string | undefined]> {
    return [...this.#blank].filter(([name, value]) => value === undefined || isHiddenName(name))
  }

  /** What the release records. It leaves out a name that has a value in only some of the files. */
  get names(): UsedVariables {
    const plain = [...this.#set, ...this.#blank.keys()].filter((name) => /^\w+$/.test(name)).sort()
    return { Set: plain.filter((name) => !this.#blank.has(name)), Blank: plain.filter((name) => !this.#set.has(name)) }
  }
}

/** A deploy, and the stack that it finds. */
export interface BlankingDeploy {
  readonly wanted: StackSpecs
  readonly uses: VariableUses
  readonly reconvert: Reconvert
  readonly deployed: ReadonlyArray<ServiceSpec>
  readonly recorded: StackHistory["Variables"]
}

/** One refusal for each blank variable that `wanted` would take out of a deployed service. No value is quoted. */
export async function blankedValueRefusals(engine: Engine, deploy: BlankingDeploy): Promise<ReadonlyArray<string>> {
  const { wanted, uses, deployed } = deploy
  const changed = uses.missing.length > 0 ? await changedServices(engine, wanted, deployed) : []
  return uses.missing.flatMap(([name, value]) => {
    const losers = servicesThatLose(name, changed, deploy).map((service) => descope(wanted.namespace, service))
    return losers.length === 0 ? [] : shownLine(refusalOf(name, value, losers))
  })
}

function refusalOf(name: string, value: string | undefined, services: ReadonlyArray<string>): string {
  const ifMeant = isHiddenName(name) ? `write \${${name}:-} in the file` : `set it to nothing, as in ${name}=`
  const problem = `the variable ${name} is ${value === undefined ? "not set" : "empty"}`
  return `${problem}, which would empty or cut a value that ${listed(services)} ${services.length > 1 ? "use" : "uses"} now. Set it. To remove that value, ${ifMeant}`
}

const changesOf = (before: ServiceSpec, after: ServiceSpec): ReadonlyArray<Change> =>
  diffSpecs(before, after, (network) => network).filter(({ path }) => !resolvedField.test(path))

async function changedServices(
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

/** The contents of a service's configs, by target. */
function configsOf({ TaskTemplate }: ServiceSpec, configs: StackSpecs["configs"]): ReadonlyMap<string, string> {
  return new Map(
    (TaskTemplate.ContainerSpec?.Configs ?? []).map(({ ConfigName, File }) => {
      const data = configs.find(({ Name }) => Name === ConfigName)?.Data ?? ""
      return [File?.Name ?? "", Buffer.from(data, "base64").toString()]
    }),
  )
}

/** The names of the services that now have a value in a place of this variable. */
function servicesThatLose(
  name: string,
  changed: ReadonlyArray<Changed>,
  { reconvert, recorded }: BlankingDeploy,
): ReadonlyArray<string> {
  const suspects = changed.filter(({ spec }) => !recorded?.[spec.Name]?.Blank.includes(name))
  for (const [value, mark] of suspects.length > 0 ? probes : []) {
    const marked = reconvert((other) => (other === name ? value : undefined))
    if (marked === undefined) continue

    const blank = reconvert(() => undefined)
    const loses = (service: Changed): boolean =>
      blank && recorded?.[service.spec.Name]?.Set.includes(name)
        ? changesFieldOf(service, blank, marked)
        : hasCutValue(service, marked, (before, after) => hasTextAt(before, after, mark, isHiddenName(name)))
    return suspects.filter(loses).map(({ spec }) => spec.Name)
  }
  return []
}

const isChangedIn = ({ paths }: Changed, path: string): boolean =>
  paths.some((other) => `${path}.`.startsWith(`${other}.`) || other.startsWith(`${path}.`))

/** Whether the deploy changes a field or a config that depends on the variable, which only `marked` has. */
function changesFieldOf(service: Changed, blank: StackSpecs, marked: StackSpecs): boolean {
  const [without, within] = [blank, marked].map(({ services }) =>
    services.find(({ Name }) => Name === service.spec.Name),
  )
  if (without === undefined || within === undefined) return false

  const [blankConfigs, markedConfigs] = [configsOf(without, blank.configs), configsOf(within, marked.configs)]
  return (
    changesOf(without, within).some(({ path }) => isChangedIn(service, path)) ||
    [...service.configs.keys()].some((target) => blankConfigs.get(target) !== markedConfigs.get(target))
  )
}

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
