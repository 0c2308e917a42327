import { seconds } from "../../../core/instant.ts"
import type { ContainerSpec, FileTarget } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { placeholderLabel } from "../../docker/engine/containers/policy.ts"
import type { Exit } from "../repetition/original-run.ts"

/** The label with the markers of what a service has lost, so that a change to a field which was left out replaces its tasks. */
const lostLabel = "drydock.lost"

/** How a job ends that has not succeeded in the original run. */
const usualExit: Exit = { after_ms: seconds(5), exitCode: 0 }

/** The label that makes a container a placeholder, which serves unless it has an `exit`. */
export const placeholderLabels = (exit?: Exit): Readonly<Record<string, string>> => ({
  [placeholderLabel]: exit ? `${exit.after_ms} ${exit.exitCode}` : "",
})

/** A marker is no valid owner. */
const ownedByRoot = <A extends { readonly File?: FileTarget }>(reference: A): A =>
  reference.File ? { ...reference, File: { ...reference.File, UID: "0", GID: "0" } } : reference

/** A service whose tasks run placeholders. They exit as its program did, and always if it is a job. */
export function asPlaceholder(spec: ServiceSpec, losses: ReadonlyArray<string>, exit: Exit | undefined): ServiceSpec {
  const { Labels, Secrets, Configs, ...rest } = spec.TaskTemplate.ContainerSpec ?? {}
  const isJob = spec.Mode?.ReplicatedJob !== undefined || spec.Mode?.GlobalJob !== undefined
  const lost = [...new Set(losses)].sort().join(" ")
  const ContainerSpec: ContainerSpec = {
    ...rest,
    Labels: { ...Labels, ...placeholderLabels(exit ?? (isJob ? usualExit : undefined)), [lostLabel]: lost },
    ...(Secrets && { Secrets: Secrets.map(ownedByRoot) }),
    ...(Configs && { Configs: Configs.map(ownedByRoot) }),
  }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}
