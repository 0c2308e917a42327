import * as api from "./api/index.ts"
import type { Engine, Filters } from "./engine-client.ts"
import { CliError } from "./errors.ts"

/** Resolves a node argument. "self" is the node at the first address, also if another manager has taken over. */
export async function nodeReference(engine: Engine, ref: string): Promise<string> {
  if (ref !== "self") return ref
  const info = await api.getInfo(engine.named ?? engine)
  const id = info.Swarm?.NodeID ?? ""
  if (id !== "") return id
  // The engine is not in a swarm. Listing the nodes fails with the engine's own explanation.
  await api.listNodes(engine.named ?? engine)
  throw new CliError("node ID not found in /info")
}

/** Resolves `node=self` in filters. */
export const withNodeIds = (engine: Engine, filters: Filters): Promise<Filters> =>
  Promise.all(
    filters.map(async ([key, value]) => [key, key === "node" ? await nodeReference(engine, value) : value] as const),
  )
