// Service labels remember what became of each path, so that every checkout deploys it in the same way.

import type { Service } from "../../compose/spec/types.ts"
import { detailsLabel } from "../../core/model/data/path-details.ts"
import { filesImageOf, pathKey, treatmentLabel } from "../../core/model/data/project-files.ts"
import { mountsOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, scope } from "../../core/model/stack.ts"
import type { DeployableProject } from "./load.ts"
import { type EarlierPath, type ProjectPath, pathName, treatments } from "./paths.ts"

export function withPathLabels(service: Service, key: string, paths: ReadonlyArray<ProjectPath>): Service {
  const own = paths.filter(({ binds }) => binds.some((bind) => bind.service === key))
  if (own.length === 0) return service
  const details = own.map(({ name, by, withIgnored, extent }) => ({
    Name: name,
    IsChosen: by !== "rule",
    WithIgnored: withIgnored,
    Ignored: extent?.ignored ?? [],
    Absent: extent?.absent ?? [],
  }))

  const labels = new Map([...(service.deploy?.labels ?? []), ...Object.entries(detailsLabel.written({}, details))])
  for (const { name, treatment, by } of own)
    if (treatment !== "ship" || by !== "rule") labels.set(treatmentLabel + name, treatment)
  return { ...service, deploy: { ...service.deploy, labels } }
}

/** The paths that these services mount, by name. If they disagree, the last service decides. */
export function rememberedPaths(
  loaded: DeployableProject,
  deployed: ReadonlyArray<ServiceSpec>,
): ReadonlyMap<string, EarlierPath> {
  const present = loaded.binds.map(({ source }) => pathName(loaded.directory, source))
  const paths = new Map<string, EarlierPath>()
  for (const spec of deployed) {
    const treated = Object.keys(spec.Labels ?? {}).filter((key) => key.startsWith(treatmentLabel))
    const detailed = detailsLabel.value(spec.Labels).flatMap(({ Name }) => Name ?? [])
    for (const name of new Set([...treated.map((key) => key.slice(treatmentLabel.length)), ...detailed, ...present])) {
      const earlier = earlierPath(spec, loaded.project.name, name)
      if (earlier === undefined) continue
      const own = mountsOf(spec).flatMap(({ Source, Target = "" }) => (Source === earlier.volume ? Target : []))
      const targets = new Map(paths.get(name)?.targets).set(descope(loaded.project.name, spec.Name), own)
      paths.set(name, { ...earlier, targets })
    }
  }
  return paths
}

function earlierPath(spec: ServiceSpec, stack: string, name: string): EarlierPath | undefined {
  const key = pathKey(name)
  const treatment = treatments.find((word) => word === spec.Labels?.[treatmentLabel + name])
  const details = detailsLabel.value(spec.Labels).find(({ Name }) => Name === name)
  // In release 0.5.0, a path that the rule shipped shows only in the name of its image.
  const image = mountsOf(spec)
    .map(filesImageOf)
    .find((image) => image?.includes(`/files-${key}:`))
  if (!treatment && !details && !image) return undefined
  // If the service's label lists other paths but not this one, it mounts the path only as part of another folder.
  if (!details && detailsLabel.isIn(spec.Labels)) return undefined

  const by = details?.IsChosen ? "user" : "rule"
  return {
    treatment: treatment ?? "ship",
    by: treatment && !details ? "unknown" : by,
    withIgnored: details?.WithIgnored ?? false,
    ignored: details?.Ignored ?? [],
    absent: details?.Absent ?? [],
    image,
    volume: usesOf(spec).find(({ volume }) => volume === scope(stack, key))?.volume,
  }
}
