import * as api from "../client/api/index.ts"
import type { Filters } from "../client/engine-client.ts"
import { humanSize } from "../core/go/units.ts"
import { bool, filters } from "./args/flag.ts"
import type { Cli } from "./cli.ts"

// What the prune commands have in common (docker/cli cli/command/*/prune.go).

export const force = bool("Do not prompt for confirmation", { short: "f" })

/** --filter without a shorthand, because -f is --force here. */
export const filter = (example = "until=<timestamp>") => {
  const { short: _, ...rest } = filters(`Provide filter values (e.g. "${example}")`)
  return rest
}

/** Deleted objects, one line each, and the freed bytes. */
export interface Pruned {
  readonly title: string
  readonly lines: ReadonlyArray<string>
  readonly bytes: number
}

export function printPruned(cli: Cli, { title, lines }: Pruned): void {
  if (lines.length > 0) cli.out(`${title}:\n${lines.join("\n")}\n\n`)
}

export const printReclaimed = (cli: Cli, bytes: number): void => cli.out(`Total reclaimed space: ${humanSize(bytes)}\n`)

export async function pruneContainers(cli: Cli, given: Filters): Promise<Pruned> {
  const answer = await api.pruneUnused(cli.engine, "containers", { filters: given })
  return { title: "Deleted Containers", lines: answer.ContainersDeleted ?? [], bytes: answer.SpaceReclaimed ?? 0 }
}

export async function pruneImages(cli: Cli, given: Filters, all: boolean): Promise<Pruned> {
  const wanted: Filters = [...given, ["dangling", String(!all)]]
  const answer = await api.pruneUnused(cli.engine, "images", { filters: wanted })
  const lines = (answer.ImagesDeleted ?? []).map(({ Untagged, Deleted }) =>
    Untagged ? `untagged: ${Untagged}` : `deleted: ${Deleted}`,
  )
  return { title: "Deleted Images", lines, bytes: answer.SpaceReclaimed ?? 0 }
}

export async function pruneVolumes(cli: Cli, given: Filters): Promise<Pruned> {
  const answer = await api.pruneUnused(cli.engine, "volumes", { filters: given })
  for (const warning of answer.Warnings ?? []) cli.err(`${warning}\n`)
  return { title: "Deleted Volumes", lines: answer.VolumesDeleted ?? [], bytes: answer.SpaceReclaimed ?? 0 }
}

export async function pruneNetworks(cli: Cli, given: Filters): Promise<Pruned> {
  const answer = await api.pruneUnused(cli.engine, "networks", { filters: given })
  return { title: "Deleted Networks", lines: answer.NetworksDeleted ?? [], bytes: 0 }
}

export async function pruneBuildCache(cli: Cli, given: Filters, all: boolean): Promise<Pruned> {
  const answer = await api.pruneUnused(cli.engine, "build", { query: { all: all ? 1 : undefined }, filters: given })
  return { title: "Deleted build cache objects", lines: answer.CachesDeleted ?? [], bytes: answer.SpaceReclaimed ?? 0 }
}
