// The stack "shop" as the two deploy commands send it.

import * as Result from "effect/Result"
import { convertProject } from "../../../../client/deploy/convert.ts"
import { loadDeployable } from "../../../../client/deploy/load.ts"
import type { PresentService } from "../../../../client/deploy/present.ts"
import { wantedStack } from "../../../../client/wanted-stack.ts"
import type { StackTarget } from "../../../../compose/convert/project/target.ts"
import { convertStack, stackOf } from "../../../../compose/index.ts"
import { offeredFeatures } from "../../../../core/model/features.ts"
import { allowances, labelsFor, offerOf } from "../../../../core/model/labels/values/offer.ts"
import type { WantedStack } from "../../../../nodes/protocol/release.ts"

/** As in a compose file. */
export type Services = Readonly<Record<string, object>>

/** Those of a node that allows every key. */
export const engineLabels = labelsFor({ features: offeredFeatures, allowed: allowances })

const nodes = ["node1", "node2", "node3"].map((name) => ({
  name,
  offer: offerOf({ Engine: { Labels: engineLabels } }),
}))
const target: StackTarget = { managers: nodes, nodesFor: () => nodes, deployed: () => undefined }
const readFile = () => Result.fail("no such file")
const options = { namespace: "shop", readFile, target }

/** Declares the named volumes that the services mount, unless `more` has its own. */
function load(services: Services, more: object) {
  const mounts = Object.values(services).flatMap((service): Array<string> => Object(service).volumes ?? [])
  const volumes = Object.fromEntries(mounts.flatMap((mount) => /^\w+(?=:)/.exec(mount) ?? []).map((key) => [key, {}]))
  const files = [{ path: "compose.yaml", text: JSON.stringify({ name: "shop", services, volumes, ...more }) }]
  const input = { files, paths: ["/shop/compose.yaml"], directory: "/shop", env: {}, profiles: [], readFile }
  return Result.getOrThrow(loadDeployable(input))
}

/** `drydock deploy`. */
export function asProject(
  services: Services,
  more: object = {},
  present: ReadonlyArray<PresentService> = [],
): WantedStack {
  const shipped = { images: new Map(), files: new Map() }
  const { specs, refusals } = convertProject(load(services, more), { ...options, paths: [], shipped, present })
  if (specs === undefined || refusals.length > 0) throw new Error(refusals[0]?.message)
  return wantedStack(specs)
}

/** `drydock stack deploy --compat spec`. */
export const asStack = (services: Services, more: object = {}): WantedStack =>
  wantedStack(Result.getOrThrow(convertStack(stackOf(load(services, more)), options)))
