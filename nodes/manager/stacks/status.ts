import { specId } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { specOf } from "../../../core/store/reader.ts"
import { hasLatestVersion } from "../../../scheduler/current-task.ts"
import type { ClusterStatus } from "../../protocol/status.ts"

/** What the screen needs to show releases and rollouts. */
export function releasesForStatus(reader: Reader): Pick<ClusterStatus, "releases" | "earlierImages"> {
  const releases = Array.from(reader.all("releases"), ({ Stack, Release, CreatedAt }) => ({
    ...Release,
    Stack,
    At: CreatedAt,
  }))

  const images = new Map<string, string>()
  for (const { ID, SpecVersion, PreviousSpec, UpdateStatus } of reader.all("services")) {
    if (!PreviousSpec && !UpdateStatus) continue
    for (const task of reader.find("tasks", "service", ID))
      if (task.Status.State === "running" && !hasLatestVersion({ SpecVersion }, task))
        images.set(specId(ID, task.SpecVersion), specOf(reader, task)?.ContainerSpec?.Image ?? "")
  }
  return {
    ...(releases.length > 0 && { releases }),
    ...(images.size > 0 && { earlierImages: Object.fromEntries(images) }),
  }
}
