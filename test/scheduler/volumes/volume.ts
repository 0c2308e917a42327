import type { VolumeRecord } from "../../../core/model/volume.ts"
import { on, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"

export const name = "shop_data"

/** A service on node1 with a volume that has a record. Its replica runs, since the volume is not protected. */
export function withVolume(): StackWorld {
  const db = { image: "app:1", volumes: ["data:/data"], deploy: { ...on("node1"), replicas: 1 } }
  return new StackWorld().withoutProtection().deployStack({ db }).after(1)
}

/** A transaction in which the record has these fields. No control loop sees it. */
export function recorded(world: StackWorld, fields: Partial<VolumeRecord>) {
  const tx = world.store.begin(world.now)
  const read = (): VolumeRecord => tx.get("volumes", name) as VolumeRecord
  tx.update("volumes", { ...read(), Query: undefined, ...fields })
  return { tx, read }
}

export const protectedVolume = { Fixed: true, Policy: "follow" } as const
