import type { Service } from "../../spec/types.ts"
import type { ConvertContext } from "../context.ts"
import type { ServiceKeys } from "./service-keys.ts"

/*
 * Decides which keys restrict a container. A key that a cluster cannot honour either permits something or restricts it.
 * Without the first kind a container can do less, so the key is dropped with a warning. Without the second it could do
 * more, so the deploy is refused.
 */

/**
 * Matches the security options that lift a restriction, or name the engine's default. Any other option counts as a
 * restriction.
 */
const permittingOption =
  /^((seccomp|apparmor|systempaths)[=:]unconfined|(label[=:])?disable|no-new-privileges[=:]false|writable-cgroups([=:].*)?|seccomp[=:]builtin|apparmor[=:]docker-default)$/

/** Whether any of these keys takes access away from a container, or caps its resources. */
export function restricts(keys: Service): boolean {
  const { network_mode = "", ipc, runtime, blkio_config = {}, security_opt = [], tmpfs = [] } = keys
  return (
    // Sharing another container's network counts as a restriction, because that container is often a VPN or a firewall.
    /^(none$|service:|container:)/.test(network_mode) ||
    ipc === "none" ||
    ipc === "private" ||
    keys.cgroup === "private" ||
    // Any runtime but the usual ones may be a sandbox.
    (Boolean(runtime) && !/^(runc|crun|io\.containerd\.runc\.v2|nvidia|amd)$/.test(runtime ?? "")) ||
    Boolean(keys.cgroup_parent || keys.cpuset) ||
    Number(keys.cpu_quota) > 0 ||
    Object.keys(blkio_config).some((key) => key.startsWith("device_")) ||
    security_opt.some((option) => !permittingOption.test(option)) ||
    tmpfs.some((mount) => /[:,](ro|noexec|nosuid|nodev)(,|$)/.test(mount))
  )
}

/**
 * The options of Docker's bridge driver that restrict a network, each with the values that do so, and advice on what to
 * write instead.
 */
const bridgeRestrictions: ReadonlyArray<readonly [option: string, value: RegExp, advice: string]> = [
  ["com.docker.network.bridge.host_binding_ipv4", /^(?!(0\.0\.0\.0|::)?$)/, "Write the address in each port"],
  ["com.docker.network.bridge.enable_icc", /^(false|f|0)$/i, "Give each service its own network"],
  ["com.docker.network.bridge.enable_ip_masquerade", /^(false|f|0)$/i, "Set internal: true"],
]

/** Refuses the bridge options that restrict, because an overlay network would store them and ignore them. */
export function checkNetworks(keys: ServiceKeys, { config }: ConvertContext): void {
  for (const name of config.services.get(keys.name)?.networks?.keys() ?? ["default"]) {
    const { driver = "overlay", driver_opts } = config.networks.get(name) ?? {}
    for (const [option, value, advice] of bridgeRestrictions)
      if (driver === "overlay" && value.test(driver_opts?.get(option) ?? ""))
        keys.refuse(`networks.${name}.driver_opts`, `an overlay network ignores ${option}. ${advice}`)
  }
}
