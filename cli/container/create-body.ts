import { proxyVariables } from "../../client/compose/environment.ts"
import { CliError } from "../../client/errors.ts"
import { capabilityName } from "../../core/go/capabilities.ts"
import { readFileSync } from "../../core/platform/files.ts"
import { resolve } from "../../core/platform/path.ts"
import { messageOf } from "../../core/thrown.ts"
import type { Cli } from "../cli.ts"
import type { Input } from "../command.ts"
import { cut, omitEmpty, toMap } from "../service/options/key-value.ts"
import { healthcheck } from "../service/policies.ts"
import { processOf } from "./process-flags.ts"
import type { runFlags } from "./run-flags.ts"

export type RunInput = Input<typeof runFlags>

export function restartPolicyOf(option: string): object {
  const [Name, retries = ""] = cut(option, ":")
  if (Name === "") throw new CliError("invalid restart policy format: no policy provided before colon")
  if (!/^([+-]?\d+)?$/.test(retries))
    throw new CliError("invalid restart policy format: maximum retry count must be an integer")
  return { Name, MaximumRetryCount: Number(retries) }
}

/**
 * Replaces the file name in a seccomp option with its content, because the engine cannot read a file on the client's
 * host.
 */
function securityOption(option: string, { cwd }: Cli): string {
  const [, file] = /^seccomp[=:](.*)$/s.exec(option) ?? []
  if (file === undefined || file === "unconfined" || file === "builtin") return option
  try {
    return `seccomp=${JSON.stringify(JSON.parse(String(readFileSync(resolve(cwd, file), "utf8"))))}`
  } catch (error) {
    throw new CliError(`opening seccomp profile (${file}) failed: ${messageOf(error)}`)
  }
}

/** The container's networks. Aliases belong to the first one, as in docker. */
function networksOf({ flags }: RunInput): { readonly mode: string; readonly endpoints?: object } {
  const names = [...flags.network, ...flags.net]
  const [mode = "default", ...others] = names
  const Aliases = flags["network-alias"]
  if (names.some((name) => name.includes("=")))
    throw new CliError("the long syntax of --network is not supported: give a name, and use --network-alias")
  if (Aliases.length > 0 && /^(default|bridge|host|none|container:.*)$/.test(mode))
    throw new CliError("network-scoped aliases are only supported for user-defined networks")
  if (Aliases.length === 0 && others.length === 0) return { mode }
  return { mode, endpoints: { [mode]: { Aliases }, ...Object.fromEntries(others.map((name) => [name, {}])) } }
}

/** Adds the proxies of docker's configuration, unless the user sets the variable. */
function withProxies(variables: ReadonlyArray<string>, cli: Cli): ReadonlyArray<string> {
  const names = new Set(variables.map((one) => cut(one)[0]))
  const proxies = proxyVariables(cli).filter(([name]) => !names.has(name))
  return [...variables, ...proxies.map(([name, value]) => `${name}=${value}`)]
}

const capabilities = (names: ReadonlyArray<string>): ReadonlyArray<string> =>
  [...new Set(names.map(capabilityName))].sort()

function ulimitOf(option: string): object {
  const [, Name, soft, hard = soft] = /^(\w+)=(-?\d+)(?::(-?\d+))?$/.exec(option) ?? []
  if (Name === undefined) throw new CliError(`invalid ulimit argument: ${option}`)
  return { Name, Soft: Number(soft), Hard: Number(hard) }
}

/** The body of POST /containers/create. */
export function containerOf(input: RunInput, cli: Cli): object {
  const { flags, changed } = input
  const [Image, ...Cmd] = input.args
  if (flags.rm && !/^(no)?$/.test(flags.restart))
    throw new CliError("conflicting options: cannot specify both --restart and --rm")
  const bindings = new Map<string, ReadonlyArray<object>>()
  for (const { ip, published = "", target, protocol } of flags.publish.flat()) {
    const port = `${target}/${protocol}`
    bindings.set(port, [...(bindings.get(port) ?? []), { HostIp: ip, HostPort: String(published) }])
  }
  const exposed = [...flags.publish, ...flags.expose].flat().map(({ target, protocol }) => `${target}/${protocol}`)
  const network = networksOf(input)
  const binds = flags.volume.filter((volume) => volume.includes(":"))
  const anonymous = flags.volume.filter((volume) => !volume.includes(":"))
  const process = processOf(flags, cli)
  const isAttached = !flags.detach
  const terminal = flags.tty && cli.isTerminal ? cli.console?.size() : undefined
  const keysOf = (names: ReadonlyArray<string>) => Object.fromEntries(names.map((name) => [name, {}]))
  return {
    ...process,
    Env: withProxies(process.Env ?? [], cli),
    AttachStdin: isAttached && flags.interactive,
    AttachStdout: isAttached,
    AttachStderr: isAttached,
    // Without StdinOnce, the process would never read the end of its input.
    StdinOnce: isAttached && flags.interactive,
    Image,
    Cmd,
    OpenStdin: flags.interactive,
    Hostname: flags.hostname,
    Labels: toMap(flags.label),
    Healthcheck: healthcheck(flags),
    ExposedPorts: keysOf(exposed),
    ...omitEmpty({ StopSignal: flags["stop-signal"], Volumes: keysOf(anonymous) }),
    StopTimeout: flags["stop-timeout"],
    ...(changed.has("entrypoint") && { Entrypoint: [flags.entrypoint] }),
    ...(network.endpoints && { NetworkingConfig: { EndpointsConfig: network.endpoints } }),
    HostConfig: {
      AutoRemove: flags.rm,
      Memory: flags.memory,
      NanoCpus: flags.cpus,
      PidsLimit: flags["pids-limit"],
      Privileged: flags.privileged,
      ReadonlyRootfs: flags["read-only"],
      PublishAllPorts: flags["publish-all"],
      ...omitEmpty({
        CapAdd: capabilities(flags["cap-add"]),
        CapDrop: capabilities(flags["cap-drop"]),
        ExtraHosts: flags["add-host"],
        PidMode: flags.pid,
        Links: flags.link,
        Mounts: flags.mount,
        VolumesFrom: flags["volumes-from"],
        Dns: flags.dns,
        SecurityOpt: flags["security-opt"].map((option) => securityOption(option, cli)),
        Sysctls: toMap(flags.sysctl),
        Ulimits: flags.ulimit.map(ulimitOf),
        Tmpfs: Object.fromEntries(flags.tmpfs.map((mount) => cut(mount, ":"))),
      }),
      CpusetCpus: flags["cpuset-cpus"] || undefined,
      MemoryReservation: flags["memory-reservation"],
      MemorySwap: flags["memory-swap"],
      ShmSize: flags["shm-size"],
      LogConfig: { Type: flags["log-driver"], Config: toMap(flags["log-opt"]) },
      ...(changed.has("init") && { Init: flags.init }),
      Binds: binds.map((bind) => bind.replace(/^\.[^:]*/, (path) => resolve(cli.cwd, path))),
      PortBindings: Object.fromEntries(bindings),
      RestartPolicy: restartPolicyOf(flags.restart || "no"),
      NetworkMode: network.mode,
      ...(terminal && { ConsoleSize: [terminal.rows, terminal.columns] }),
    },
  }
}
