// Asks the nodes which anonymous volumes are empty, since dropping those loses nothing.

import { descope } from "../../../core/model/stack.ts"
import type { VolumeContent } from "../../../nodes/protocol/node-volumes.ts"
import { stillAtStake, worthAsking } from "../../../scheduler/data/empty-volumes.ts"
import type { DataFinding } from "../../../scheduler/data/finding.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import * as api from "../../api/index.ts"
import { ifAnswered } from "../../errors.ts"
import { limitAfter, poll } from "../../poll.ts"
import { Deadline } from "../../release/deadline.ts"
import { linesOf } from "../../tasks/output.ts"
import type { Deployer } from "../events.ts"

const answer_ms_max = 10_000
const poll_ms = 500
/** How long the end of a deploy waits for an old task that still writes. */
const stop_ms_max = 30_000

export interface Sorted {
  /** The findings that are left to ask about. */
  readonly atStake: ReadonlyArray<DataFinding>
  readonly empty: ReadonlyArray<ShownVolume>
}

/**
 * Separates the findings about empty volumes from those with data at stake. A volume whose node is lost, or too old to
 * answer, may have data.
 */
export async function sortOutEmptyVolumes(
  caller: Deployer,
  findings: ReadonlyArray<DataFinding>,
  volumes: ReadonlyArray<ShownVolume>,
): Promise<Sorted> {
  const empty = await emptyAmong(caller, worthAsking(findings, volumes))
  return { atStake: stillAtStake(findings, empty), empty }
}

type Asker = Deadline["caller"]

export async function emptyAmong(
  caller: Asker,
  volumes: ReadonlyArray<ShownVolume>,
): Promise<ReadonlyArray<ShownVolume>> {
  const contents = await Promise.all(volumes.map((volume) => askHome(caller, volume)))
  return volumes.filter((_, index) => contents[index]?.IsEmpty)
}

const askHome = (caller: Asker, { HomeID, Name }: ShownVolume): Promise<VolumeContent | undefined> =>
  Deadline.within(caller, answer_ms_max, async (deadline) =>
    HomeID === undefined ? undefined : await ifAnswered(api.inspectNodeVolume(deadline.caller.engine, HomeID, Name)),
  )

/**
 * Warns of data that a task wrote to an empty volume between the check and its stop. With `isDetached`, it does not
 * wait for that stop.
 */
export async function warnOfLateData(
  caller: Deployer,
  empty: ReadonlyArray<ShownVolume>,
  isDetached: boolean,
): Promise<void> {
  const limit = limitAfter(caller, stop_ms_max)
  // The checks before and after the build may both have found a volume.
  for (const volume of new Set(empty)) {
    const { Name, Home, Origin, Stack = "" } = volume
    if (Origin?.Kind !== "anonymous") continue

    const look = async () => {
      const content = await askHome(caller, volume)
      return content?.IsEmpty && content.HasWriter && !limit.isOver ? undefined : { content }
    }
    const content = isDetached ? undefined : (await poll(caller, look, { every_ms: poll_ms })).content
    if (content?.IsEmpty && !content.HasWriter) continue

    const service = descope(Stack, Origin.Service)
    const line =
      content?.IsEmpty === false
        ? `Warning: ${service} wrote to ${Origin.Target} before it stopped. Those files stay in`
        : `${Origin.Target} of ${service} was empty. What it writes there before it stops stays in`
    caller.err(linesOf([`${line} the volume ${Name} on ${Home}`]))
  }
}
