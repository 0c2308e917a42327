import type { World } from "../../../world/world.ts"
import type { Checker } from "../observation.ts"
import type { OperatorRequest } from "../operator-requests.ts"
import { AddressesFollowed, AllocatedOnce } from "./addresses.ts"
import { RequestsAnswered } from "./answers.ts"
import { CausesRecorded } from "./causes.ts"
import { DrainStartsFirst } from "./drains.ts"
import { GoodReleasesRan } from "./good-releases.ts"
import { MembershipKept } from "./membership.ts"
import { EligibleNode, EngineKnownAway, PlacedForGood, WithinCapacity } from "./placement.ts"
import { ReleasesAsRequested } from "./releases.ts"
import { ExecutedOnce, RequestsTakeEffect } from "./requests.ts"
import { RestartPolicyKept } from "./restart-policy.ts"
import { ContainersPerSlot, ForwardOnly, LeftAlone, OnePerSlot } from "./slots.ts"
import { ReplicasSpread } from "./spread.ts"
import { UpdateOrder } from "./update-order.ts"
import { StopFirst, UpdatePace, UpdateStatusOnce } from "./updates.ts"

/** New instances, for one run, of the checkers of all properties that must always hold. */
export const allCheckers = (): ReadonlyArray<Checker> => [
  new ForwardOnly(),
  new PlacedForGood(),
  new EligibleNode(),
  new EngineKnownAway(),
  new WithinCapacity(),
  new ReplicasSpread(),
  new OnePerSlot(),
  new ContainersPerSlot(),
  new UpdatePace(),
  new StopFirst(),
  new UpdateOrder(),
  new DrainStartsFirst(),
  new LeftAlone(),
  new RestartPolicyKept(),
  new AllocatedOnce(),
  new AddressesFollowed(),
  new UpdateStatusOnce(),
  new MembershipKept(),
  new CausesRecorded(),
  new ExecutedOnce(),
]

/**
 * The checkers of an operator's requests. `requests` must get every request that is sent to the managers after the
 * setup.
 */
export const operatorCheckers = (world: World, requests: ReadonlyArray<OperatorRequest>): ReadonlyArray<Checker> => [
  new RequestsAnswered(world),
  new RequestsTakeEffect(requests),
  new ReleasesAsRequested(requests),
  new GoodReleasesRan(world),
]
