import { shellWord } from "../shell-word.ts"
import type { Labels } from "./common.ts"

/** The label of a stopped service. It keeps its slots and their volumes, but none of its tasks runs. */
export const stoppedLabel = "drydock.stopped"

export const isStopped = (spec: { readonly Labels?: Labels }): boolean => spec.Labels?.[stoppedLabel] === "true"

export const stoppedReason = "stopped until 'drydock compose start' or the next deploy"

/** The label of a `compose run` job and its container, with the name of the service that it copies. */
export const oneOffLabel = "drydock.one-off"

/**
 * The label of a `compose run` job that runs a new image instead of the deployed one. It names the service's image, so
 * that both count as the same program.
 */
export const deployedImageLabel = "drydock.deployed-image"

/**
 * The label of a job whose container is created, but starts only once the label is removed, so that a client can attach
 * first.
 */
export const attachingLabel = "drydock.attaching"

export const awaitsClient = (spec: { readonly Labels?: Labels } | undefined): boolean =>
  spec?.Labels?.[attachingLabel] === "true"

/** Advice for a user who has stopped the container of a replica with data, perhaps to copy its files. */
export const stoppedReplicaAdvice = (service: string): string =>
  "a stopped replica restarts by itself if its restart policy allows, so a copy of its files may be of a live database. " +
  `To keep it stopped, use 'drydock compose stop' or 'drydock service scale ${shellWord(service)}=0'. For a backup, use 'drydock volume export'`
