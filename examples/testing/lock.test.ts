import { defineMachine } from "drydock/raft"
import { assertMachine, everyCommand, machineSchedules, sometimes } from "drydock/raft/simulate"
import * as fc from "fast-check"
import { expect, test } from "vitest"
import { type LockState, lock } from "./lock.js"

const schedules = machineSchedules(fc, lock, (me) => fc.constantFrom(["acquire", me], ["release", me], ["holder"]))

const onlyTheHolderReleases = everyCommand<typeof lock>(
  "only the holder gives up the lock",
  ({ call: [, who], before, after }) =>
    before.holder === null || before.holder === who || after.holder === before.holder,
)

test("the lock is linearizable under faults, and only its holder releases it", async () => {
  await assertMachine(fc, lock, schedules, [
    onlyTheHolderReleases,
    everyCommand("tokens never fall", ({ before, after }) => after.token >= before.token),
    sometimes(
      "the lock is granted twice, and the leader changes",
      (run) => run.state.token > 1 && run.raft().elections.length > 1,
    ),
  ])
}, 60_000)

test("a release that does not check its caller is found, and shrunk to a few steps", async () => {
  const careless: typeof lock = defineMachine({
    ...lock,
    commands: {
      ...lock.commands,
      release: (state: LockState, _who: string) => [{ ...state, holder: null }, true],
    },
  })
  await expect(async () =>
    assertMachine(fc, careless, schedules, [onlyTheHolderReleases], { seed: 1 }),
  ).rejects.toThrow(/^only the holder gives up the lock: it does not hold for release.*shrunk to [2-6] steps/s)
}, 60_000)
