import { containerKeysOf } from "../../core/model/labels/values/container-keys.ts"
import { useOf } from "../../core/model/mounts.ts"
import { isWhole } from "../outcome.ts"
import { runsServer } from "../stack/known-images.ts"
import { hasOwnSettings } from "../stack/storage.ts"
import { loss, namesOf, type Rule, type Subject, type Symptom, seenIn, verb } from "./rule.ts"

interface Facts {
  readonly running: number
  readonly desired: number
  readonly reason: string | undefined
}

export const doesNotStart: Rule<Facts> = {
  id: "does-not-start",
  severity: "cannot-work",
  page: {
    title: "A service does not start",
    scenario:
      "No node fits, the image does not exist, `read_only` leaves a server no folder to write to, the health check gives up before the server responds, or `compose up` fails.",
    remedy: "See the reason in the report. If your nodes are larger, describe them under `cluster` or use `--like`.",
    example: "services: { app: { image: nginx:1.27, deploy: { resources: { reservations: { memory: 900G } } } } }",
  },
  find(subject) {
    const { service, as } = subject
    // `seenIn` skips jobs, but a job can make `compose up` fail, so on one host it counts as a server.
    const asServer = as === "compose" ? { ...service, mode: "replicated" as const } : service
    const seen = seenIn({ ...subject, service: asServer }, ["start"], (own) => !isWhole(own))
    if (seen === undefined) return lacksWritableFolder(subject)
    const { running, desired, reason } = seen.worst
    return { level: "problem", key: "image", outcomes: seen.outcomes, facts: { running, desired, reason } }
  },
  harm: loss,
  words: ({ facts: { running, desired, reason } }, group) => ({
    text:
      running > 0
        ? `only ${running} of ${desired} replicas of ${namesOf(group)} start`
        : reason?.endsWith("has no healthcheck configured")
          ? `services that wait for ${namesOf(group)} to be healthy do not start`
          : `${namesOf(group)} ${verb(group, "does", "do")} not start`,
    detail: reason,
  }),
}

/**
 * Finds a read-only server without a folder to write to. No scenario shows this, because the simulated server writes
 * nothing.
 */
function lacksWritableFolder({ service, file, as }: Subject): Symptom<Facts> | undefined {
  const { name, container, known, spec, source, replicas } = service
  if (!container.ReadOnly || !runsServer(container) || (service.mode === "replicated" && replicas === 0))
    return undefined
  const writable = [
    ...(container.Mounts ?? []).flatMap((mount) => (useOf(mount).isWritable && mount.Target) || []),
    ...Object.keys(containerKeysOf(spec.TaskTemplate).Tmpfs ?? {}),
    ...((as === "compose" && file.project?.services.get(name)?.tmpfs) || []),
  ].map((path) => path.replace(/\/?(:.*)?$/, "/").replace(/^\/var\/run\//, "/run/"))
  const missing = known.writesAtStart?.filter((folder) => !writable.some((path) => `${folder}/`.startsWith(path))) ?? []
  if (missing.length === 0) return undefined

  const advice = source.ignored.includes("tmpfs") ? "A swarm ignores the key tmpfs, so add" : "Add"
  const reason = `with read_only, it cannot write to ${missing.join(" and ")}. ${advice} a mount with 'type: tmpfs' under volumes`
  const hasParts = writable.some((path) => missing.some((folder) => path.startsWith(`${folder}/`)))
  const isCustom = hasParts || hasOwnSettings(container) || container.Args?.length || container.Command?.length
  return {
    level: "problem",
    key: "read_only",
    facts: { running: 0, desired: replicas, reason },
    condition: isCustom ? "unless its settings name other folders" : undefined,
  }
}
