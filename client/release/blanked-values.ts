/*
 * Refuses a deploy in which a variable that the files still use has lost its value.
 *
 * | the service's last deploy     | the variable is now                    | refused if                              |
 * |-------------------------------|----------------------------------------|-----------------------------------------|
 * | had a secret in it            | unset or empty                         | always, even if the file has a default  |
 * | had another value in it       | unset                                  | the file has no default                 |
 * | says nothing of it            | unset, or empty under a secret's name  | the service has text in its place       |
 * | gave the container a secret   | empty in an `env_file`                 | always                                  |
 * | gave the container a secret   | no longer given to it                  | its command or health check expands it  |
 * | had it from an optional file  | gone with that file                    | it was secret, or has no other value    |
 *
 * A service that is not deployed yet may have been renamed, so it is judged by the others.
 */

import type { StackSpecs } from "../../compose/convert.ts"
import { listed } from "../../core/counted.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, type UsedVariables } from "../../core/model/stack.ts"
import { isHiddenName } from "../../core/secret-name.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { StackHistory } from "../../nodes/protocol/release.ts"
import type { Engine } from "../engine-client.ts"
import { changedServices, cutValues } from "./cut-values.ts"
import { isSecretValue } from "./recorded-variables.ts"
import { type Reconvert, usersOf } from "./variable-places.ts"
import type { BlankVariable, VariableUses } from "./variable-uses.ts"

/** A deploy, and the stack that it finds. */
export interface BlankingDeploy {
  readonly wanted: StackSpecs
  readonly uses: VariableUses
  readonly reconvert: Reconvert
  readonly deployed: ReadonlyArray<ServiceSpec>
  readonly recorded: StackHistory["Variables"]
  /** The variables that the user means to deploy without. */
  readonly allowed: ReadonlyArray<string>
}

/** A variable whose value a service would lose. */
interface Loss {
  readonly name: string
  readonly service: string
  /** What has become of the variable, such as "empty". */
  readonly state: string
  readonly hasDefault: boolean
}

/** One refusal for each variable whose value `wanted` would take from a service. No value is quoted. */
export async function blankedValueRefusals(engine: Engine, deploy: BlankingDeploy): Promise<ReadonlyArray<string>> {
  const blank = deploy.uses.blank.filter(({ name }) => !deploy.allowed.includes(name))
  const losses = [
    ...recordedLosses(blank, deploy),
    ...(await unrecordedLosses(engine, blank, deploy)),
    ...deploy.wanted.services.flatMap((spec) => envFileLosses(spec, deploy)),
  ].filter(({ name }) => !deploy.allowed.includes(name))

  return losses
    .filter((loss) => losses.find(({ name }) => name === loss.name) === loss)
    .map((first) => {
      const services = losses.flatMap(({ name, service }) => (name === first.name ? service : []))
      return shownLine(
        refusalOf(
          first,
          [...new Set(services)].map((name) => descope(deploy.wanted.namespace, name)),
        ),
      )
    })
}

function refusalOf({ name, state, hasDefault }: Loss, services: ReadonlyArray<string>): string {
  const effect = hasDefault ? "put a default in place of a secret" : "empty or cut a value"
  const users = `${listed(services)} ${services.length > 1 ? "use" : "uses"}`
  return `the variable ${name} is ${state}, which would ${effect} that ${users} now. Set it. To deploy without it, add --allow-missing ${shellWord(name)}`
}

const lossOf = ({ name, isUnset, isBare }: BlankVariable, service: string): Loss => ({
  name,
  service,
  state: isUnset ? "not set" : "empty",
  hasDefault: !isBare,
})

/** The records by which a service is judged. */
function recordsOf(service: string, { recorded = {}, deployed }: BlankingDeploy): ReadonlyArray<UsedVariables> {
  const isDeployed = deployed.some(({ Name }) => Name === service)
  return Object.entries(recorded).flatMap(([name, record]) => (name === service || !isDeployed ? record : []))
}

function isLostSince({ Set: set, Secret }: UsedVariables, { name, isUnset, isBare }: BlankVariable): boolean {
  if (!set.includes(name)) return false
  return (Secret?.includes(name) ?? isHiddenName(name)) || (isUnset && isBare)
}

function recordedLosses(blank: ReadonlyArray<BlankVariable>, deploy: BlankingDeploy): ReadonlyArray<Loss> {
  const records = new Map(deploy.wanted.services.map(({ Name }) => [Name, recordsOf(Name, deploy)]))
  const isLostFor = (service: string, variable: BlankVariable): boolean =>
    records.get(service)?.some((record) => isLostSince(record, variable)) ?? false

  const services = [...records.keys()]
  const lost = blank.filter((variable) => services.some((service) => isLostFor(service, variable)))
  const users = usersOf(
    lost.map(({ name }) => name),
    services,
    deploy.reconvert,
  )
  return lost.flatMap((variable) =>
    (users.get(variable.name) ?? []).flatMap((service) =>
      isLostFor(service, variable) ? lossOf(variable, service) : [],
    ),
  )
}

async function unrecordedLosses(
  engine: Engine,
  blank: ReadonlyArray<BlankVariable>,
  { wanted, deployed, recorded, reconvert }: BlankingDeploy,
): Promise<ReadonlyArray<Loss>> {
  const isUnknown = (name: string, service: string): boolean =>
    !recorded?.[service]?.Set.includes(name) && !recorded?.[service]?.Blank.includes(name)
  // CI systems pass a missing secret as an empty variable.
  const missing = blank.filter(({ name, isUnset, isBare }) => isBare && (isUnset || isHiddenName(name)))
  const names = missing.flatMap(({ name }) => (deployed.some(({ Name }) => isUnknown(name, Name)) ? name : []))
  if (names.length === 0) return []

  const losers = new Map(cutValues(names, await changedServices(engine, wanted, deployed), reconvert, isUnknown))
  return missing.flatMap((variable) => (losers.get(variable.name) ?? []).map((service) => lossOf(variable, service)))
}

const valueIn = ({ TaskTemplate }: ServiceSpec, name: string): string | undefined =>
  TaskTemplate.ContainerSpec?.Env?.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1)

/**
 * The variables that a container's own shell would expand, as in `sh -c 'app --pass $$PASSWORD'`, and that neither its
 * environment nor that command sets.
 */
export function unsetInCommands(spec: ServiceSpec): ReadonlyArray<string> {
  const { Command = [], Args = [], Healthcheck } = spec.TaskTemplate.ContainerSpec ?? {}
  const names = [[...Command, ...Args], Healthcheck?.Test ?? []].flatMap((words) => {
    const text = words.join(" ")
    const assigned = new Set(text.match(/\b\w+(?==)/g))
    return (text.match(/(?<=\$\{?)[a-z_]\w*/gi) ?? []).filter((name) => !assigned.has(name))
  })
  return [...new Set(names)].filter((name) => valueIn(spec, name) === undefined)
}

/** What a service would lose through its `env_file`s. Their lines are the container's variables, so the specs show that. */
function envFileLosses(spec: ServiceSpec, { wanted, uses, deployed, recorded }: BlankingDeploy): ReadonlyArray<Loss> {
  const service = spec.Name
  const own = deployed.filter(({ Name }) => Name === service)
  const isLeftOver = ({ Name }: ServiceSpec): boolean =>
    !wanted.services.some((other) => other.Name === Name) && !wanted.skipped?.includes(Name)

  return (own.length > 0 ? own : deployed.filter(isLeftOver)).flatMap((former) => {
    const emptied = [...uses.emptyInFiles].flatMap((name) =>
      valueIn(spec, name) === "" && isSecretValue(name, valueIn(former, name) ?? "")
        ? { name, service, state: "empty", hasDefault: false }
        : [],
    )
    const vanished = (recorded?.[former.Name]?.FromOptionalFiles ?? []).flatMap((entry) => {
      const [, file = "", name = ""] = /^(.*):(.*)$/s.exec(entry) ?? []
      const [before, after] = [valueIn(former, name), valueIn(spec, name)]
      if (!uses.missingFiles.has(file) || !before || before === after) return []
      if (after !== undefined && !isSecretValue(name, before)) return []
      return { name, service, state: `gone with ${file}`, hasDefault: Boolean(after) }
    })
    const deleted = unsetInCommands(spec).flatMap((name) =>
      isSecretValue(name, valueIn(former, name) ?? "") ? { name, service, state: "not set", hasDefault: false } : [],
    )
    return [...emptied, ...vanished, ...deleted]
  })
}
