import { mountsOf } from "../../core/model/mounts.ts"
import { pluginsOf } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Plugin } from "../../scheduler/placement/request.ts"
import type { Node } from "../types.ts"

/** The log and volume plugins that a service needs and that do not come with Docker. */
export function requiredPlugins(spec: ServiceSpec): ReadonlyArray<Plugin> {
  const named = [
    { Type: "Log", Name: spec.TaskTemplate.LogDriver?.Name ?? "" },
    ...mountsOf(spec).map(({ VolumeOptions }) => ({ Type: "Volume", Name: VolumeOptions?.DriverConfig?.Name ?? "" })),
  ]
  return named.filter(({ Type, Name }) => !["", "none", ...pluginsOf(Type)].includes(Name))
}

/** The required plugins that a node does not report. */
export const missingPlugins = (spec: ServiceSpec, { Description }: Node): ReadonlyArray<Plugin> =>
  requiredPlugins(spec).filter(
    ({ Type, Name }) =>
      !Description.Engine.Plugins?.some((one) => one.Type === Type && withTag(one.Name) === withTag(Name)),
  )

const withTag = (name: string): string => (name.includes(":") ? name : `${name}:latest`)

export const describePlugin = ({ Type, Name }: Plugin): string => `the ${Type.toLowerCase()} plugin ${Name}`
