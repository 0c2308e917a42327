// Stand-ins for the networks, secrets and configs that a file calls external.

import type { StackConfig, StackSpecs } from "../../compose/index.ts"
import { type External, externalsOf } from "../../core/model/externals.ts"
import { shownText } from "../../core/shown-text.ts"
import type { ClusterRequest } from "../cluster/stack.ts"
import { standInConfig } from "./files.ts"
import { inWords } from "./words.ts"

/**
 * Creates the external objects that a cluster lacks, and returns them. A secret or config holds its own name, unless
 * `hasValidConfigs` asks for configs that their servers can start with.
 */
export function createExternals(
  specs: StackSpecs,
  ask: ClusterRequest,
  { hasValidConfigs = false } = {},
): ReadonlyArray<External> {
  const present = (["network", "secret", "config"] as const).flatMap((kind) =>
    ask({ op: `${kind}.list` as const, filters: {} }).map(
      (one) => `${kind} ${"Spec" in one ? one.Spec.Name : one.Name}`,
    ),
  )
  const missing = externalsOf(specs).filter(({ kind, name }) => !present.includes(`${kind} ${name}`))
  const mounted = specs.services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Configs ?? [])
  const create = ({ kind, name }: External): unknown => {
    if (kind === "network")
      return ask({ op: "network.create", spec: { Name: name, Driver: "overlay", Attachable: true } })
    const target = mounted.find(({ ConfigName }) => ConfigName === name)?.File?.Name
    const content = kind === "config" && hasValidConfigs ? standInConfig(target) : name
    return ask({ op: `${kind}.create`, spec: { Name: name, Data: Buffer.from(content).toString("base64") } })
  }
  for (const external of missing) {
    try {
      create(external)
    } catch (error) {
      if (error instanceof Error)
        error.message = shownText(`external ${external.kind} ${external.name}: ${error.message}`)
      throw error
    }
  }
  return missing
}

/** Says that these objects and the file's external volumes exist, as in "secrets a and b exist". */
export function describeExternals(
  externals: ReadonlyArray<External>,
  { volumes }: Pick<StackConfig, "volumes">,
): ReadonlyArray<string> {
  const all = [
    ...externals,
    ...[...volumes].flatMap(([key, { external, name = key }]) => (external ? { kind: "volume", name } : [])),
  ]
  return [...new Set(all.map(({ kind }) => kind))].map((kind) => {
    const names = all.flatMap((one) => (one.kind === kind ? one.name : []))
    return names.length > 1 ? `${kind}s ${inWords(names)} exist` : `${kind} ${names[0]} exists`
  })
}
