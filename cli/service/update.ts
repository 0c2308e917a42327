import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { withHint } from "../../client/name-hint.ts"
import { digestWarnings, prepareImage, specWarnings } from "../../client/registry/distribution.ts"
import { registryAuth } from "../../client/registry/registry-auth.ts"
import { warnOfReset } from "../../client/volumes.ts"
import type { ServiceSpec } from "../../core/model/index.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import { recording } from "../planning/recording.ts"
import { showPlanOf } from "../planning/show.ts"
import { withValue } from "./options/environment.ts"
import { networkId, resolveNetworks } from "./options/network.ts"
import { resolveConfigs, resolveSecrets } from "./options/reference.ts"
import { updateFlags } from "./update-flags.ts"
import { Change, changeSpec } from "./update-spec.ts"
import { waitOnService } from "./wait.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: { ...updateFlags, "dry-run": bool("Only show the effects") },
  examples: [
    ["drydock service update --image nginx:1.27 --update-parallelism 2 web", "Update the image, two tasks at a time"],
    [
      "drydock service update --env-add LEVEL=debug --constraint-add node.role==worker web",
      "Change environment and constraints",
    ],
    [
      "drydock service update --dry-run --image nginx:1.27 web",
      "Show which tasks would restart, and which would not fit",
    ],
    ["drydock service update --force web", "Restart all tasks without changes"],
    ["drydock service update --rollback web", "Roll back to the previous specification"],
  ],
  async run(real, { flags, changed, args: [name = ""] }) {
    const plan = flags["dry-run"] ? recording(real) : undefined
    const cli = plan?.cli ?? real
    const service = await withHint(
      cli.engine,
      name,
      "service",
      api.inspectService(cli.engine, name, { query: { insertDefaults: false } }),
    )
    const change = new Change(
      { ...flags, "env-add": flags["env-add"].map((text) => withValue(text, cli.env)) },
      changed,
    )
    if (flags.rollback) refuseOthers(changed)
    const spec = await withReferences(cli, changeSpec(service.Spec, change), change)
    const headers = flags["with-registry-auth"]
      ? registryAuth(cli, spec.TaskTemplate.ContainerSpec?.Image ?? "")
      : undefined
    const query = changed.has("image") && !flags["no-resolve-image"]
    const prepared = await prepareImage(cli, spec, query, headers)
    const updated = await api.updateService(cli.engine, service.ID, {
      query: {
        version: service.Version.Index,
        registryAuthFrom: flags["with-registry-auth"] ? undefined : "spec",
        rollback: flags.rollback ? "previous" : undefined,
      },
      body: prepared.spec,
      ...(headers && { headers }),
    })
    if (plan) return showPlanOf(real, plan)
    for (const warning of [...digestWarnings(prepared), ...specWarnings(cli, spec, updated)]) cli.err(`${warning}\n`)
    cli.out(`${name}\n`)
    if (flags.detach) return
    await waitOnService(cli, name, flags.quiet)
    if (service.Spec.Mode?.Replicated?.Replicas === 0) await warnOfReset(cli, service.Spec)
  },
})

function refuseOthers(changed: ReadonlySet<string>): void {
  const allowed = new Set(["rollback", "detach", "quiet", "host", "dry-run"])
  if ([...changed].some((flag) => !allowed.has(flag)))
    throw new CliError("other flags may not be combined with --rollback")
}

/** Applies the options for networks, secrets and configs. */
async function withReferences(cli: Cli, spec: ServiceSpec, change: Change): Promise<ServiceSpec> {
  const { flags } = change
  const container = spec.TaskTemplate.ContainerSpec
  let task = spec.TaskTemplate
  if (change.has("network-add", "network-rm")) task = { ...task, Networks: await editNetworks(cli, spec, change) }
  if (change.has("secret-add", "secret-rm")) {
    const kept = (container?.Secrets ?? []).filter((secret) => !flags["secret-rm"].includes(secret.SecretName))
    const Secrets = [...kept, ...(await resolveSecrets(cli.engine, flags["secret-add"]))]
    task = { ...task, ContainerSpec: { ...task.ContainerSpec, Secrets } }
  }
  if (change.has("config-add", "config-rm")) {
    const kept = (container?.Configs ?? []).filter((config) => !flags["config-rm"].includes(config.ConfigName))
    const Configs = [...kept, ...(await resolveConfigs(cli.engine, flags["config-add"]))]
    task = { ...task, ContainerSpec: { ...task.ContainerSpec, Configs } }
  }
  return { ...spec, TaskTemplate: task }
}

async function editNetworks(cli: Cli, spec: ServiceSpec, { flags }: Change) {
  const present = spec.TaskTemplate.Networks ?? spec.Networks ?? []
  const removed = new Set<string | undefined>()
  for (const network of flags["network-rm"]) removed.add(await networkId(cli.engine, network))
  const added = await resolveNetworks(cli.engine, flags["network-add"])
  const attached = added.find((network) =>
    present.some((other) => other.Target === network.Target && !removed.has(other.Target)),
  )
  if (attached !== undefined) throw new CliError(`service is already attached to network ${attached.Target}`)
  return [...present.filter((network) => !removed.has(network.Target)), ...added].sort((a, b) =>
    (a.Target ?? "") < (b.Target ?? "") ? -1 : 1,
  )
}
