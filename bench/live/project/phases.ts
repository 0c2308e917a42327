// Where the time of a deploy goes. It is watched from outside, so it works for Docker and for other releases too.
import { listTasks } from "../../../client/api/index.ts"
import { httpEngine } from "../../../client/connection/http.ts"
import type { SeenRequest } from "../../../testbed/counting-proxy.ts"
import type { Site } from "./laptop.ts"

/** Times are as from `Date.now()`. */
interface Deploy {
  readonly began: number
  readonly healthyAt: number
  /** Those to the manager, during this deploy. */
  readonly requests: ReadonlyArray<SeenRequest>
}

/** The milliseconds of each phase, by its title. The indented ones divide the one above them. */
export async function phasesOf(site: Site, { began, healthyAt, requests }: Deploy): Promise<Map<string, number>> {
  const span = ["--since", String(began / 1_000), "--until", String(healthyAt / 1_000)]
  const tags = await site.laptop.docker("events", ...span, "--filter", "event=tag", "--format", "{{.TimeNano}}")
  const built = Number.parseInt(tags, 10) / 1e6
  // The leader creates the new task as soon as the change is committed.
  const tasks = await listTasks(httpEngine(`unix://${site.managerSocket}`, "bench"))
  const committed = Math.max(...tasks.map(({ CreatedAt }) => Date.parse(CreatedAt)))

  return new Map([
    ["the command starts, and Docker builds", built - began],
    ["from the build to the commit", committed - built],
    ...shippingPhases(requests, built, committed),
    ["the node gets it, until it is healthy", healthyAt - committed],
  ])
}

/** Empty for Docker, which uploads nothing to a manager. */
function shippingPhases(
  requests: ReadonlyArray<SeenRequest>,
  built: number,
  committed: number,
): ReadonlyArray<readonly [string, number]> {
  const isUpload = ({ line }: SeenRequest): boolean => line.includes("/drydock/images/chunks/")
  const firstUpload = requests.find(isUpload)?.at
  // A first release is committed during its upload.
  if (firstUpload === undefined || (requests.findLast(isUpload)?.at ?? 0) > committed) return []

  const uploaded = requests[requests.findLastIndex(isUpload) + 1]?.at ?? committed
  const rebuilds = requests.filter(({ line }) => line.includes("/drydock/images/rebuild"))
  const rebuilding = rebuilds.reduce((sum, { at, answeredAt }) => sum + answeredAt - at, 0)
  return [
    ["  the client reads it, and makes any patch", firstUpload - built],
    ["  the client uploads", uploaded - firstUpload - rebuilding],
    ["  the manager rebuilds it", rebuilding],
    ["  a majority copies it, and commits", committed - uploaded],
  ]
}
