import * as api from "../../client/api/index.ts"
import { digestWarnings, prepareImage, specWarnings } from "../../client/registry/distribution.ts"
import { registryAuth } from "../../client/registry/registry-auth.ts"
import type { ServiceSpec } from "../../core/model/index.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { mergeEnv } from "./options/environment.ts"
import { omitEmpty } from "./options/key-value.ts"
import { resolveNetworks } from "./options/network.ts"
import { resolveConfigs, resolveSecrets } from "./options/reference.ts"
import { buildSpec, type CreateFlagValues, createFlags } from "./spec.ts"
import { waitOnService } from "./wait.ts"

export const command = define({
  usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
  arity: atLeast(1),
  flags: createFlags,
  interspersed: false,
  examples: [
    [
      "drydock service create --name web --replicas 3 -p 8080:80 nginx:alpine",
      "Run three replicas and publish a port on every node",
    ],
    ["drydock service create --mode global --name agent busybox:1.36 sleep 1d", "Run one task on every node"],
    [
      "drydock service create --constraint node.role==worker --limit-memory 64M redis:alpine",
      "Run on workers with enough memory only",
    ],
  ],
  async run(cli, { flags, changed, args: [image = "", ...args] }) {
    const env = mergeEnv(flags["env-file"], flags.env, cli.env)
    const spec = await withReferences(cli, buildSpec({ flags, changed, image, args, env }), flags)
    const headers = flags["with-registry-auth"] ? registryAuth(cli, image) : {}
    const created = await createService(cli, spec, !flags["no-resolve-image"], headers)
    for (const warning of created.warnings) cli.err(`${warning}\n`)
    cli.out(`${created.id}\n`)
    if (!flags.detach) await waitOnService(cli, created.id, flags.quiet)
  },
})

export interface Created {
  readonly id: string
  readonly warnings: ReadonlyArray<string>
}

/** Creates a service. With `query`, the image's digest is looked up in the registry first. */
export async function createService(
  cli: Cli,
  spec: ServiceSpec,
  query: boolean,
  headers: Readonly<Record<string, string>> = {},
): Promise<Created> {
  const prepared = await prepareImage(cli, spec, query, headers)
  const created = await api.createService(cli.engine, { body: prepared.spec, headers })
  return { id: created.ID, warnings: [...digestWarnings(prepared), ...specWarnings(cli, spec, created)] }
}

async function withReferences(cli: Cli, spec: ServiceSpec, flags: CreateFlagValues): Promise<ServiceSpec> {
  const Networks = await resolveNetworks(cli.engine, flags.network)
  const Secrets = await resolveSecrets(cli.engine, flags.secret)
  const Configs = await resolveConfigs(cli.engine, flags.config)
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...omitEmpty({ Secrets, Configs }) },
      ...omitEmpty({ Networks }),
    },
  }
}
