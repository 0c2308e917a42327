// Who may use a volume, and what becomes of it after a request, a recovery or the end of a release.

import * as Result from "effect/Result"
import { expect, it } from "vitest"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import { Random } from "../../../core/random.ts"
import { complete } from "../../../core/work.ts"
import { RollbackCopyKeeper } from "../../../scheduler/data/rollback-copies.ts"
import { unconfirmHomes } from "../../../scheduler/volumes/recovery.ts"
import { useCopy } from "../../../scheduler/volumes/requests.ts"
import { liveUsers } from "../../../scheduler/volumes/users.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { name, recorded, withVolume } from "./volume.ts"

const random = new Random("1")

function using(mount: string, deploy: object) {
  const world = new StackWorld().deployStack({ db: { image: "app:1", volumes: [mount], deploy } }).after(1)
  const tx = world.store.begin(world.now)
  return { world, tx, record: tx.get("volumes", name) as VolumeRecord }
}

it.each([
  ["data:/data", 1],
  ["data:/data:ro", undefined],
])("of two replicas that mount a protected volume as %s, the only slot that may use it is %s", (mount, slot) => {
  const { tx, record } = using(mount, { replicas: 2, labels: { "drydock.volume": "stay" } })
  expect(liveUsers(tx, record).map((user) => user.slot)).toEqual([slot])
})

it("no copy can be chosen for a global service whose volume is per-node", () => {
  const { world, tx, record } = using("data:/data", { mode: "global" })
  expect(Result.isFailure(useCopy({ tx, random }, record, world.get("node2"), false))).toBe(true)
})

it("a recovery of the managers ends an import, and says why", () => {
  const { tx, read } = recorded(withVolume(), { Import: { ID: "i", To: "node2" } })
  unconfirmHomes(tx, 1)
  expect([read().Import, read().LastImport?.Error]).toEqual([undefined, "the managers were recovered"])
})

it.each([
  ["a later release has followed", "shop", false, true],
  ["a service has mounted it", "shop", true, undefined],
  ["its stack was removed", "other", false, undefined],
])(
  "a rollback's copy is discarded with its release only if it is unused and its stack goes on: %s",
  (_, Stack, isMounted, IsDiscarded) => {
    const world = withVolume()
    const { tx, read } = recorded(world, { KeptWith: { Stack, Release: 0 }, ...(!isMounted && { Users: [] }) })
    complete(new RollbackCopyKeeper().turn({ tx, now: world.now, first: true, changes: [], random }))
    expect(read().IsDiscarded).toBe(IsDiscarded)
  },
)
