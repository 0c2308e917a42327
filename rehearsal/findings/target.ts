// Findings about what the target does differently from what the file says, or from what its author is likely to expect.

import { joined } from "../../core/counted.ts"
import { jobSizeOf, modeOf } from "../../core/model/index.ts"
import { rotateLogsLabel } from "../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { noQuorum } from "../outcome.ts"
import { settingsOf } from "../stack/known-images.ts"
import { hasOwnSettings } from "../stack/storage.ts"
import { fault, faultRule, them } from "./rule.ts"
import { sidesOf } from "./sides.ts"

/** The keys that are harmless to ignore: they do not affect how a container runs, or another finding covers them. */
const harmless =
  /^(build|develop|attach|annotations|restart|container_name|expose|depends_on|links|pull_policy|platform|ports\..*)$/

export const ignoredKey = faultRule(
  {
    id: "ignored-key",
    severity: "cannot-work",
    advice: ({ text }) => text.replace(` in ${them}`, ""),
    page: {
      title: "The target ignores a key",
      scenario: "A swarm drops keys such as `devices`, `shm_size`, `tmpfs` and `network_mode`, some without a warning.",
      remedy: "Use what a swarm supports, such as a `tmpfs` mount or the `host` network, or remove the key.",
      example: "services: { app: { image: shop/api, shm_size: 1g } }",
    },
  },
  function* ({ service: { name, source, spec }, as, file }) {
    for (const { service, key, reason, isRestriction } of file.specs.dropped ?? [])
      if (service === name && isRestriction)
        yield fault(key, `the deploy is refused unless the cluster can honour ${key} in ${them}`, reason, {
          level: "note",
        })
    const { ignored } = source
    const serious = as === "compose" ? [] : ignored.filter((key) => !harmless.test(key))
    const keys = [...serious, ...ignored.filter((key) => !serious.includes(key))]
    const [first] = keys
    if (first === undefined) return
    const text = `${as === "compose" ? "drydock compose" : "a swarm"} ignores ${keys.join(", ")} in ${them}`
    const isNeeded = serious.some(
      (key) => /^(devices|gpus)$/.test(key) || (key === "network_mode" && !spec.EndpointSpec?.Ports?.length),
    )
    // With --compat spec, a dropped key has a reason, and may work if the daemons allow it. That makes it a note.
    const reason = file.specs.dropped?.find(({ service, key }) => service === name && key === first)?.reason
    const isUnwritable = serious.includes("tmpfs") && spec.TaskTemplate.ContainerSpec?.ReadOnly
    yield fault(first, isUnwritable ? `${text}, so read_only covers those folders too` : text, reason, {
      level: isNeeded && reason === undefined ? "problem" : "note",
      ...(serious.length === 0 && { severity: "hardening" }),
    })
  },
)

export const ignoredDocument = faultRule(
  {
    id: "ignored-document",
    severity: "cannot-work",
    on: "swarm",
    isOfStack: true,
    page: {
      title: "A second YAML document is ignored",
      scenario: "`docker stack deploy` reads a file only up to the `---` that starts a second document.",
      remedy: "Merge the documents, or pass them as separate files.",
      example: "services: { app: { image: shop/api } }\n---\nservices: { worker: { image: shop/worker } }",
    },
  },
  function* ({ file }) {
    for (const { path, text } of file.isSpecFormat ? [] : file.files) {
      const [before] = /^[\w"'{][\s\S]*?^---(?=[\s\S]*^[\w"'{])/m.exec(text) ?? []
      if (before)
        yield fault(
          "services",
          `docker stack deploy ignores the second YAML document in ${path}, after the --- in line ${text.slice(0, text.indexOf(before) + before.length).split("\n").length}`,
        )
    }
  },
)

export const exposedPort = faultRule(
  {
    id: "exposed-port",
    severity: "loses-data",
    advice: () => "database port published on all addresses",
    page: {
      title: "A port is open to the whole network",
      scenario:
        "A swarm publishes a port on all addresses, even if the file says 127.0.0.1. Published ports bypass host firewalls such as ufw.",
      remedy: "Remove the port: services on one network do not need it. On one host, bind it to 127.0.0.1.",
      example: "services: { app: { image: redis:7, ports: ['6379:6379'] } }",
    },
  },
  function* ({ service: { source, spec, known, container }, file }) {
    const [widened] = file.widenedPorts?.length ? source.privatePorts : []
    if (widened !== undefined) {
      const text = `a swarm publishes port ${widened} of ${them} on all addresses (0.0.0.0), not only on the one in the file`
      yield fault("ports", text, undefined, {
        severity: known.state && known.state !== "none" ? "loses-data" : "short-outage",
      })
    }
    const { clientPort, protectedBy } = known
    if (
      !spec.EndpointSpec?.Ports?.some(
        ({ TargetPort = 0 }) => TargetPort === clientPort && !source.privatePorts.includes(TargetPort),
      )
    )
      return
    const isOpen =
      protectedBy && !protectedBy.test(settingsOf(container)) && !hasOwnSettings(container) && !source.hasUnknownEnv
    const text = `port ${clientPort} of ${them} is published on all addresses`
    yield isOpen
      ? fault("ports", `${text}, without a password: anyone can read and delete the data`, undefined, {
          condition: "unless a firewall outside the host blocks it",
        })
      : fault("ports", text, undefined, { level: "note", severity: "hardening" })
  },
)

export const noQuorumRule = faultRule(
  {
    id: "no-quorum",
    severity: "stays-down",
    on: "swarm",
    isOfStack: true,
    page: {
      title: "Two managers tolerate no failure",
      scenario:
        "A majority of the managers must be up. With two, the loss of either stops all scheduling, so its tasks are not replaced.",
      remedy: "Use three managers, or one.",
      example: "services: { app: { image: shop/api } }, x-rehearsal: { cluster: { managers: 2, workers: 1 } }",
    },
  },
  function* ({ nodes, outcomes: all }) {
    if (nodes.filter(({ role }) => role === "manager").length !== 2) return
    const outcomes = all.filter(
      ({ scenario, services }) => scenario.kind === "leader lost" || services.some(({ reason }) => reason === noQuorum),
    )
    yield fault(
      "services",
      "with two managers, the cluster loses its quorum when either fails, and replaces no tasks",
      "use three managers",
      { outcomes },
    )
  },
)

export const drydockOnly = faultRule(
  {
    id: "drydock-only",
    severity: "short-outage",
    on: "swarm",
    page: {
      title: "A service is safe only on Drydock",
      scenario: "The stack is rehearsed as Docker Swarm, which ignores or refuses a setting that Drydock honours.",
      remedy: "If you run Drydock, pass `--as drydock`. Otherwise do not rely on that setting.",
      example:
        "services: { app: { image: shop/job, deploy: { mode: replicated-job, replicas: 2, restart_policy: { max_attempts: 2 } } } }",
    },
  },
  function* (subject) {
    const { service, as } = subject
    const { spec } = service
    if (sidesOf(as).honoursComposeKeys) return
    const ignored = ignoredRestartLimit(spec, subject.nodes.length)
    if (ignored)
      yield fault(
        "deploy.restart_policy",
        `Docker Swarm ignores ${ignored} of this kind of job, and restarts ${them} forever on failure`,
        undefined,
        { level: "note" },
      )
    const [template] = /\{\{\s*\.Service\.Labels\.\w+/.exec(JSON.stringify(spec.TaskTemplate)) ?? []
    if (template)
      yield fault(
        "environment",
        `Docker Swarm refuses the template ${template}}} of ${them}`,
        'write {{index .Service.Labels "name"}}',
        { level: "problem", severity: "cannot-work" },
      )
  },
)

export const unboundedLogs = faultRule(
  {
    id: "unbounded-logs",
    severity: "hardening",
    isOfStack: true,
    advice: ({ text }) => text,
    page: {
      title: "Logs can fill the disk",
      scenario: "Docker's default log driver never deletes anything.",
      remedy: "Set `max-size` under `logging.options`, or in daemon.json.",
      example: "services: { app: { image: shop/api } }",
    },
  },
  function* ({ stack }) {
    const names = stack.flatMap(
      ({
        name,
        mode,
        spec: {
          Labels,
          TaskTemplate: { LogDriver },
        },
      }) =>
        mode !== "job" &&
        (LogDriver || Labels?.[rotateLogsLabel] !== "true") &&
        (LogDriver?.Name || "json-file") === "json-file" &&
        LogDriver?.Options?.["max-size"] === undefined
          ? name
          : [],
    )
    if (names.length > 0)
      yield fault(
        "services",
        `logs can fill the disk, unless daemon.json sets max-size (${joined(names, "and")})`,
        undefined,
        { level: "note" },
      )
  },
)

/** The setting that should end a failing job, but does not on Docker Swarm: see the difference `givesUpJobs`. */
function ignoredRestartLimit(spec: ServiceSpec, nodes: number): string | undefined {
  const { Condition, MaxAttempts } = spec.TaskTemplate.RestartPolicy ?? {}
  const isGlobal = modeOf(spec) === "global-job"
  const hasSeveralTasks = isGlobal ? nodes > 1 : modeOf(spec) === "replicated-job" && jobSizeOf(spec).maxConcurrent > 1
  if (Condition === "none") return hasSeveralTasks ? "the restart condition none" : undefined
  return MaxAttempts && (hasSeveralTasks || isGlobal) ? "max_attempts" : undefined
}
