import * as Result from "effect/Result"
import { quote } from "../../core/go/quote.ts"
import { NetworkCreate } from "../../core/model/network.ts"
import type { NetworkAttachmentConfig } from "../../core/model/task-spec.ts"
import type { NetworkConfig, ServiceConfig, StackConfig } from "../config.ts"
import { network as networkKey } from "../keys/file.ts"
import { given, scope, stackLabels } from "./context.ts"
import { convertKeys, recordOf } from "./values.ts"

const defaultNetwork = "default"

/** Whether a network is user-defined. The engine's own networks take no aliases, and are never looked up. */
const isUserDefined = (name: string): boolean =>
  !["default", "bridge", "host", "none"].includes(name) && !name.startsWith("container:")

const namesOf = (service: ServiceConfig): ReadonlyArray<string> =>
  service.networks === undefined ? [defaultNetwork] : [...service.networks.keys()]

const clusterName = (key: string, network: NetworkConfig | undefined, namespace: string): string =>
  network?.name ?? scope(namespace, key)

export const convertAttachments = (
  key: string,
  service: ServiceConfig,
  config: StackConfig,
  namespace: string,
): Result.Result<ReadonlyArray<NetworkAttachmentConfig>, string> => {
  const attachments: Array<NetworkAttachmentConfig & { readonly Target: string }> = []
  for (const name of namesOf(service)) {
    const declared = config.networks.get(name)
    if (declared === undefined && name !== defaultNetwork) return Result.fail(`undefined network ${quote(name)}`)
    const own = service.networks?.get(name)
    const Target = clusterName(name, declared, namespace)
    // On a user-defined network the service's name is added as an alias, even if the file already lists it.
    const aliases = [...(own?.aliases ?? []), ...(isUserDefined(Target) ? [key] : [])]
    attachments.push({
      Target,
      ...given("Aliases", aliases.length === 0 ? undefined : aliases),
      ...(own?.driver_opts === undefined ? {} : { DriverOpts: recordOf(own.driver_opts) }),
    })
  }
  return Result.succeed(attachments.sort((a, b) => (a.Target < b.Target ? -1 : a.Target > b.Target ? 1 : 0)))
}

export interface StackNetworks {
  readonly networks: ReadonlyArray<{ readonly name: string; readonly body: NetworkCreate }>
  /** The networks that must already exist in the cluster, with swarm scope. */
  readonly externalNetworks: ReadonlyArray<string>
}

const networkBody = (Name: string, network: NetworkConfig | undefined, namespace: string): NetworkCreate => ({
  Name,
  Driver: "overlay",
  Scope: "",
  Internal: false,
  Attachable: false,
  Ingress: false,
  ConfigOnly: false,
  ...convertKeys(networkKey, network, NetworkCreate),
  Labels: stackLabels(namespace, network?.labels),
})

/** Converts the networks that services use, sorted by name. */
export const convertNetworks = (config: StackConfig, namespace: string): StackNetworks => {
  const used = new Set([...config.services.values()].flatMap(namesOf))
  const networks: Array<{ readonly name: string; readonly body: NetworkCreate }> = []
  const externalNetworks: Array<string> = []
  for (const key of [...used].sort()) {
    const declared = config.networks.get(key)
    const name = clusterName(key, declared, namespace)
    if (!declared?.external) networks.push({ name, body: networkBody(name, declared, namespace) })
    else if (isUserDefined(name)) externalNetworks.push(name)
  }
  return { networks, externalNetworks }
}
