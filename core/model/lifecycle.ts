import type { Labels } from "./common.ts"

/** A service label. The service keeps its slots and their volumes, but none of its tasks runs. */
export const stoppedLabel = "drydock.stopped"

export const isStopped = (spec: { readonly Labels?: Labels }): boolean => spec.Labels?.[stoppedLabel] === "true"

export const stoppedReason = "stopped until 'drydock compose start' or the next deploy"

/** On a job of `compose run` and on its container: the name of the service that it is a copy of. */
export const oneOffLabel = "drydock.one-off"

/** On such a job that has the checkout's image: that of its service, by which it counts as the same program. */
export const deployedImageLabel = "drydock.deployed-image"

/** A label of a job. Its container is created, and starts when the label is gone, so that a client can attach first. */
export const attachingLabel = "drydock.attaching"

export const awaitsClient = (spec: { readonly Labels?: Labels } | undefined): boolean =>
  spec?.Labels?.[attachingLabel] === "true"

/** For a user who has stopped the container of a replica with data, perhaps to copy its files. */
export const stoppedReplicaAdvice = (service: string): string =>
  "a stopped replica restarts by itself if its restart policy allows, so a copy of its files may be of a live database. " +
  `To keep it stopped, use 'drydock compose stop' or 'drydock service scale ${service}=0'. For a backup, use 'drydock volume export'`
