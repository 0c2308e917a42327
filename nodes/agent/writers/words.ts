import { readOnlyAdvice, stopAndStartAdvice } from "../../../core/model/data/server-advice.ts"
import { mayBeApplication, serverOf } from "../../../core/model/data/servers.ts"
import { shareLabel } from "../../../core/model/labels/volume-labels.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { ListedContainer } from "../../engine/writers.ts"
import type { Obstacle, Start, Writer } from "./rules.ts"

/** How to get another container off the data, so that it does not return at the next boot either. */
export function remedyFor(own: Writer | undefined, { name, labels, hasRestartPolicy }: ListedContainer): string {
  const service = labels["com.docker.swarm.service.name"]
  if (service === undefined) {
    const update = hasRestartPolicy ? `docker update --restart=no ${shellWord(name)} && ` : ""
    return `stop it with '${update}docker stop ${shellWord(name)}' on that node`
  }
  if (service === own?.service) return "run one replica, or give each its own folder"
  if (own && oneOffLabel in own.labels) return `stop the service ${service} first`
  return `remove the service ${service} if this one replaces it`
}

/** Describes an obstacle, as `docker service ps` shows it. */
export function describeObstacle({ own, isSideWork }: Start, { other, mount, isServer }: Obstacle): string {
  const data = mount.volume === undefined ? mount.place : `volume ${mount.volume}`
  const fact = isServer
    ? `on which the database in the container ${other.name} runs`
    : `which the container ${other.name} writes to`
  const wait = `waiting for ${data}, ${fact}`
  const { project, service = "" } = other
  const isOwnDatabase = project !== undefined && project === own.project && service !== own.service && !other.isJob
  if (isServer && isSideWork && isOwnDatabase) return `${wait}; ${stopAndStartAdvice(project, service)}`

  const readOnly = mayBeApplication(own) && serverOf(other)?.isCertain ? `${readOnlyAdvice}. Otherwise ` : ""
  // For a server, the advice has --force: a service's new label reaches an assigned task only through a volume's guard.
  const share = isServer
    ? `run 'docker service update --force --label-add ${shellWord(shareLabel)}=true ${shellWord(own.service ?? "SERVICE")}'`
    : `set the label ${shareLabel}=true`
  return `${wait}; ${readOnly}${remedyFor(own, other)}, or ${share} if both may write`
}
