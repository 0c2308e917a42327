import type { Orchestrator } from "../../core/model/differences.ts"
import { releaseLabel } from "../../core/model/features.ts"
import { ignoresLabels, offerLabels } from "../../core/model/labels/values/offer.ts"

interface Swarm {
  readonly orchestrator?: Orchestrator
  /** The nodes, with their engines' labels. */
  readonly nodes: ReadonlyArray<{ readonly labels?: Readonly<Record<string, string>> }>
}

/**
 * The orchestrator of a swarm or its snapshot. Drydock's nodes name their features and their release in engine labels,
 * of which a snapshot keeps only the release.
 */
export function orchestratorOf({ orchestrator, nodes }: Swarm): Orchestrator {
  const signs = nodes.map(({ labels }) => labels?.[offerLabels.features] ?? labels?.[releaseLabel] ?? ignoresLabels)
  return orchestrator ?? (signs.every((sign) => sign === ignoresLabels) ? "swarm" : "drydock")
}
