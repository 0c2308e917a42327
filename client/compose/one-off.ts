import { dataFolderLabel } from "../../core/model/data/kept-volumes.ts"
import { inPlaceLabel } from "../../core/model/in-place.ts"
import { createPathLabel } from "../../core/model/labels/project-labels.ts"
import { containerLabel } from "../../core/model/labels/values/container-keys.ts"
import { runOnceLabel } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { attachingLabel, oneOffLabel } from "../../core/model/lifecycle.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { randomBytes } from "../../core/platform/crypto.ts"
import { writesToHost } from "../../scheduler/data/holdings.ts"
import { foldersOf } from "../../scheduler/folders/rules.ts"
import { claimsOfSpec } from "../../scheduler/volumes/claims.ts"
import { quoted } from "../deploy/variables.ts"

/** How the container of `compose run` differs from those of its service. */
export interface OneOff {
  readonly name: string
  readonly entrypoint: ReadonlyArray<string> | undefined
  readonly command: ReadonlyArray<string>
  readonly environment: ReadonlyMap<string, string>
  readonly labels: Readonly<Record<string, string>>
  readonly user: string
  readonly workdir: string
  readonly tty: boolean
  readonly interactive: boolean
  readonly detach: boolean
}

/**
 * The spec of a job that runs one container of a service, and receives none of the service's traffic. `nodeId` is where
 * the service last ran.
 */
export function oneOffSpec(service: ServiceSpec, options: OneOff, nodeId: string | undefined): ServiceSpec {
  const { ContainerSpec = {}, Placement, Networks = [], Resources, ...template } = service.TaskTemplate
  const { entrypoint, command, environment } = options
  const mark = { [oneOffLabel]: service.Name }

  // Copy the service's per-node policies. Without them, the job would go to the home of a protected volume.
  const optOuts = Object.entries(service.Labels ?? {}).filter(
    ([label, value]) => label.startsWith(volumeLabel) && value === "per-node",
  )
  // Copy all volume policies of a job with triggers. It may never have run, so its volumes may have no home yet.
  const policies = Object.entries(service.Labels ?? {}).filter(
    ([label]) => hasTriggers(service) && label.startsWith(volumeLabel),
  )
  const folders = Object.entries(service.Labels ?? {}).filter(
    ([label]) => label.startsWith(createPathLabel) || label.startsWith(dataFolderLabel) || label === inPlaceLabel,
  )
  const needsNode =
    nodeId !== undefined && (optOuts.length > 0 || writesToHost(service.TaskTemplate) || foldersOf(service).length > 0)
  const claims = claimsOfSpec(service)
  const Mounts = (ContainerSpec.Mounts ?? []).map((mount) => {
    const name = claims.find((claim) => claim.mount === mount)?.name
    return name ? { ...mount, Source: name } : mount
  })

  // Keep only the container labels that carry compose keys. Others would run the service's hooks, or make a proxy send
  // requests to the job.
  const keys = Object.entries(ContainerSpec.Labels ?? {}).filter(([label, value]) =>
    containerLabel.isIn({ [label]: value }),
  )
  const inherited = (ContainerSpec.Env ?? []).filter((variable) => !environment.has(variable.split("=")[0] ?? ""))
  const variables = [...environment].map(([name, value]) => `${name}=${quoted(value)}`)

  return {
    Name: options.name || `${service.Name.slice(0, 50)}-run-${randomBytes(4).toString("hex")}`,
    Labels: {
      ...Object.fromEntries([...optOuts, ...policies, ...folders]),
      ...mark,
      [runOnceLabel]: "1",
      ...(!options.detach && { [attachingLabel]: "true" }),
    },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...ContainerSpec,
        // An engine takes [""] for no entrypoint, and [] for that of the image.
        ...(entrypoint && { Command: entrypoint.length > 0 ? entrypoint : [""] }),
        ...((entrypoint || command.length > 0) && { Args: command }),
        ...(options.user && { User: options.user }),
        ...(options.workdir && { Dir: options.workdir }),
        Labels: { ...Object.fromEntries(keys), ...options.labels, ...mark },
        Env: [...inherited, ...variables],
        Mounts,
        TTY: options.tty,
        OpenStdin: options.interactive && !options.detach,
        Healthcheck: { Test: ["NONE"] },
      },
      Networks: Networks.map(({ Aliases: _, ...network }) => network),
      Placement: { ...Placement, ...(needsNode && { Constraints: [`node.id==${nodeId}`] }) },
      // The job reserves no CPU or memory, because the service may have reserved all that its node has.
      Resources: { ...Resources, Reservations: { ...Resources?.Reservations, NanoCPUs: 0, MemoryBytes: 0 } },
      RestartPolicy: { Condition: "none" },
    },
  }
}
