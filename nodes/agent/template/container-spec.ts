import * as Result from "effect/Result"
import { quote } from "../../../core/go/quote.ts"
import type { Labels } from "../../../core/model/common.ts"
import type { ContainerSpec, Mount } from "../../../core/model/container-spec.ts"

import { expand, type TemplateContext } from "./context.ts"

/**
 * Expands the templates in a container spec's hostname, environment values and mounts. A spec without templates is
 * returned as is, because many tasks share it. Errors use Swarm's wording (swarmkit template/expand.go).
 */
export function expandContainerSpec(
  spec: ContainerSpec,
  context: TemplateContext,
): Result.Result<ContainerSpec, string> {
  if (!hasTemplate(spec)) return Result.succeed(spec)
  const env = expandEach(spec.Env, (pair) => expandPair(pair, context))
  if (Result.isFailure(env)) return Result.fail(`expanding env failed: ${env.failure}`)
  const mounts = expandEach(spec.Mounts, (mount) => expandMount(mount, context))
  if (Result.isFailure(mounts)) return Result.fail(`expanding mounts failed: ${mounts.failure}`)
  const hostname = expand(spec.Hostname ?? "", context)
  if (Result.isFailure(hostname)) return Result.fail(`expanding hostname failed: ${hostname.failure}`)
  return Result.succeed({
    ...spec,
    ...(spec.Env && { Env: env.success }),
    ...(spec.Mounts && { Mounts: mounts.success }),
    ...(spec.Hostname !== undefined && { Hostname: hostname.success }),
  })
}

const hasTemplate = ({ Hostname, Env = [], Mounts = [] }: ContainerSpec): boolean =>
  [Hostname, ...Env].some((text) => text?.includes("{{")) ||
  Mounts.some((mount) => JSON.stringify(mount).includes("{{"))

function expandPair(pair: string, context: TemplateContext): Result.Result<string, string> {
  const at = pair.indexOf("=")
  if (at < 0) return Result.succeed(pair)
  return Result.mapBoth(expand(pair.slice(at + 1), context), {
    onSuccess: (value) => `${pair.slice(0, at)}=${value}`,
    onFailure: (error) => `expanding env ${quote(pair)}: ${error}`,
  })
}

function expandMount(mount: Mount, context: TemplateContext): Result.Result<Mount, string> {
  const { Source = "", Target = "", VolumeOptions } = mount
  const source = expand(Source, context)
  if (Result.isFailure(source)) return Result.fail(`expanding mount source ${quote(Source)}: ${source.failure}`)
  const target = expand(Target, context)
  if (Result.isFailure(target)) return Result.fail(`expanding mount target ${quote(Target)}: ${target.failure}`)
  const { Labels, DriverConfig } = VolumeOptions ?? {}
  const labels = expandValues(Labels, context)
  if (Result.isFailure(labels)) return Result.fail(`expanding volume labels: ${labels.failure}`)
  const options = expandValues(DriverConfig?.Options, context)
  if (Result.isFailure(options)) return Result.fail(`expanding volume driver config: ${options.failure}`)
  return Result.succeed({
    ...mount,
    ...(mount.Target !== undefined && { Target: target.success }),
    ...(mount.Source !== undefined && { Source: source.success }),
    ...(VolumeOptions && {
      VolumeOptions: {
        ...VolumeOptions,
        ...(Labels && { Labels: labels.success }),
        ...(DriverConfig?.Options && { DriverConfig: { ...DriverConfig, Options: options.success } }),
      },
    }),
  })
}

function expandValues(map: Labels | undefined, context: TemplateContext): Result.Result<Labels, string> {
  const pairs = expandEach(Object.entries(map ?? {}), ([key, text]) =>
    Result.mapBoth(expand(text, context), {
      onSuccess: (value) => [key, value] as const,
      onFailure: (error) => `expanding map entry ${quote(key)}=${quote(text)}: ${error}`,
    }),
  )
  return Result.map(pairs, (expanded) => Object.fromEntries(expanded))
}

function expandEach<A, B>(
  items: ReadonlyArray<A> | undefined,
  change: (item: A) => Result.Result<B, string>,
): Result.Result<Array<B>, string> {
  const changed: Array<B> = []
  for (const item of items ?? []) {
    const one = change(item)
    if (Result.isFailure(one)) return Result.fail(one.failure)
    changed.push(one.success)
  }
  return Result.succeed(changed)
}
