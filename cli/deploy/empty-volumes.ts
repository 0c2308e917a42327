// Nothing is lost with an anonymous volume that is empty, and only its node knows whether it is.

import * as api from "../../client/api/index.ts"
import { ifAnswered } from "../../client/errors.ts"
import { descope } from "../../core/model/stack.ts"
import type { VolumeContent } from "../../nodes/protocol/node-volumes.ts"
import { stillAtStake, worthAsking } from "../../scheduler/data/empty-volumes.ts"
import type { DataFinding } from "../../scheduler/data/finding.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import { Deadline } from "../stack/deadline.ts"
import { linesOf } from "../stack/output.ts"

const answer_ms_max = 10_000
const poll_ms = 500
/** How long the end of a deploy waits for an old task that still writes. */
const stop_ms_max = 30_000

export interface Sorted {
  /** The findings that are left to ask about. */
  readonly atStake: ReadonlyArray<DataFinding>
  readonly empty: ReadonlyArray<ShownVolume>
}

/** A node that is lost, or too old to answer, may have data. */
export async function sortOutEmptyVolumes(
  cli: Cli,
  findings: ReadonlyArray<DataFinding>,
  volumes: ReadonlyArray<ShownVolume>,
): Promise<Sorted> {
  const asked = worthAsking(findings, volumes)
  const contents = await Promise.all(asked.map((volume) => askHome(cli, volume)))
  const empty = asked.filter((_, index) => contents[index]?.IsEmpty)
  return { atStake: stillAtStake(findings, empty), empty }
}

const askHome = (cli: Cli, { HomeID, Name }: ShownVolume): Promise<VolumeContent | undefined> =>
  Deadline.within(cli, answer_ms_max, async (deadline) =>
    HomeID === undefined ? undefined : await ifAnswered(api.inspectNodeVolume(deadline.cli.engine, HomeID, Name)),
  )

/** A task may write between the question and its stop. `isDetached`: nobody waits for that stop. */
export async function showLateData(cli: Cli, empty: ReadonlyArray<ShownVolume>, isDetached: boolean): Promise<void> {
  const end = cli.now() + stop_ms_max
  // The checks before and after the build may both have found a volume.
  for (const volume of new Set(empty)) {
    const { Name, Home, Origin, Stack = "" } = volume
    if (Origin?.Kind !== "anonymous") continue

    let content = isDetached ? undefined : await askHome(cli, volume)
    while (content?.IsEmpty && content.HasWriter && cli.now() < end) {
      await cli.sleep(poll_ms)
      content = await askHome(cli, volume)
    }
    if (content?.IsEmpty && !content.HasWriter) continue

    const service = descope(Stack, Origin.Service)
    const line =
      content?.IsEmpty === false
        ? `Warning: ${service} wrote to ${Origin.Target} before it stopped. Those files stay in`
        : `${Origin.Target} of ${service} was empty. What it writes there before it stops stays in`
    cli.err(linesOf([`${line} the volume ${Name} on ${Home}`]))
  }
}
