import { bool, bytes, cpus, type FlagValues, int, labels, list, many, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import { processFlags, processOf } from "../../cli/container/process-flags.ts"
import { serviceFlags } from "../../cli/service/flags.ts"
import { cut, omitEmpty, toMap } from "../../cli/service/options/key-value.ts"
import { parseMount } from "../../cli/service/options/mount.ts"
import { parseExtraHost } from "../../cli/service/options/simple-values.ts"
import { healthcheck } from "../../cli/service/policies.ts"
import { CliError } from "../../client/errors.ts"
import { parsePorts } from "../../core/go/ports.ts"
import { resolve } from "../platform/path.ts"

export const runFlags = {
  ...processFlags,
  "add-host": many("list", "Add a line to /etc/hosts (host:ip)", parseExtraHost),
  "cap-add": serviceFlags["cap-add"],
  "cap-drop": serviceFlags["cap-drop"],
  cpus: cpus("Number of CPUs"),
  dns: list("Set custom DNS servers"),
  entrypoint: text("Overwrite the default ENTRYPOINT of the image"),
  expose: many("list", "Expose a port or a range of ports", parsePorts),
  "health-cmd": serviceFlags["health-cmd"],
  "health-interval": serviceFlags["health-interval"],
  "health-retries": serviceFlags["health-retries"],
  "health-start-interval": serviceFlags["health-start-interval"],
  "health-start-period": serviceFlags["health-start-period"],
  "health-timeout": serviceFlags["health-timeout"],
  hostname: text("Container host name", { short: "h" }),
  init: bool("Run an init inside the container"),
  label: labels("Set meta data on a container", { short: "l" }),
  link: list("Add a link to another container"),
  "log-driver": text("Logging driver for the container"),
  "log-opt": list("Log driver options"),
  memory: { ...bytes("Memory limit"), short: "m" },
  "memory-swap": bytes("Limit of memory and swap together"),
  mount: many("mount", "Attach a filesystem mount to the container", parseMount),
  name: text("Assign a name to the container"),
  net: { ...text("The same as --network"), hidden: true },
  network: text("Connect a container to a network"),
  "network-alias": list("Give the container another name on its network"),
  "no-healthcheck": serviceFlags["no-healthcheck"],
  pid: text("PID namespace to use"),
  "pids-limit": int("Limit the number of processes"),
  platform: text("Platform of the image"),
  publish: many("list", "Publish a container's port(s) to the host", parsePorts, { short: "p" }),
  "publish-all": bool("Publish all exposed ports to free ports", { short: "P" }),
  pull: text('When the image is pulled: "always", "missing" or "never"', { initial: "missing" }),
  quiet: bool("Do not tell of pulling", { short: "q" }),
  "read-only": bool("Mount the container's root filesystem as read only"),
  restart: text("Restart policy to apply when a container exits"),
  rm: bool("Automatically remove the container when it exits"),
  "security-opt": list("Security options"),
  "shm-size": bytes("Size of /dev/shm"),
  "stop-signal": text("Signal to stop the container"),
  "stop-timeout": int("Seconds to wait before killing the container"),
  sysctl: list("Set kernel parameters"),
  tmpfs: list("Mount a tmpfs directory"),
  ulimit: list("Set a limit (name=soft[:hard])"),
  volume: list("Bind mount a volume", { short: "v" }),
  "volumes-from": list("Mount the volumes of another container"),
}

export function restartPolicyOf(option: string): object {
  const [Name, retries = "0"] = option.split(":")
  return { Name, MaximumRetryCount: Number(retries) }
}

function ulimitOf(option: string): object {
  const [, Name, soft, hard = soft] = /^(\w+)=(-?\d+)(?::(-?\d+))?$/.exec(option) ?? []
  if (Name === undefined) throw new CliError(`invalid ulimit argument: ${option}`)
  return { Name, Soft: Number(soft), Hard: Number(hard) }
}

/** The body of POST /containers/create. */
export function containerOf(
  flags: FlagValues<typeof runFlags>,
  [Image, ...Cmd]: ReadonlyArray<string>,
  cli: Cli,
): object {
  const bindings = new Map<string, ReadonlyArray<object>>()
  for (const { ip, published = "", target, protocol } of flags.publish.flat()) {
    const port = `${target}/${protocol}`
    bindings.set(port, [...(bindings.get(port) ?? []), { HostIp: ip, HostPort: String(published) }])
  }
  const exposed = [...flags.publish, ...flags.expose].flat().map(({ target, protocol }) => `${target}/${protocol}`)
  const network = flags.network || flags.net || "default"
  const binds = flags.volume.filter((one) => one.includes(":"))
  const anonymous = flags.volume.filter((one) => !one.includes(":"))
  const Aliases = flags["network-alias"]
  const keysOf = (names: ReadonlyArray<string>) => Object.fromEntries(names.map((name) => [name, {}]))
  return {
    ...processOf(flags, cli),
    AttachStdout: true,
    AttachStderr: true,
    Image,
    Cmd,
    OpenStdin: flags.interactive,
    Hostname: flags.hostname,
    Labels: toMap(flags.label),
    Healthcheck: healthcheck(flags),
    ExposedPorts: keysOf(exposed),
    ...omitEmpty({ StopSignal: flags["stop-signal"], Volumes: keysOf(anonymous) }),
    StopTimeout: flags["stop-timeout"],
    ...(flags.entrypoint && { Entrypoint: [flags.entrypoint] }),
    ...(Aliases.length > 0 && { NetworkingConfig: { EndpointsConfig: { [network]: { Aliases } } } }),
    HostConfig: {
      AutoRemove: flags.rm,
      Memory: flags.memory,
      NanoCpus: flags.cpus,
      PidsLimit: flags["pids-limit"],
      Privileged: flags.privileged,
      ReadonlyRootfs: flags["read-only"],
      PublishAllPorts: flags["publish-all"],
      ...omitEmpty({
        CapAdd: flags["cap-add"],
        CapDrop: flags["cap-drop"],
        ExtraHosts: flags["add-host"],
        PidMode: flags.pid,
        Links: flags.link,
        Mounts: flags.mount,
        VolumesFrom: flags["volumes-from"],
        Dns: flags.dns,
        SecurityOpt: flags["security-opt"],
        Sysctls: toMap(flags.sysctl),
        Ulimits: flags.ulimit.map(ulimitOf),
        Tmpfs: Object.fromEntries(flags.tmpfs.map((one) => cut(one, ":"))),
      }),
      MemorySwap: flags["memory-swap"],
      ShmSize: flags["shm-size"],
      LogConfig: { Type: flags["log-driver"], Config: toMap(flags["log-opt"]) },
      ...(flags.init && { Init: true }),
      Binds: binds.map((bind) => bind.replace(/^\.[^:]*/, (path) => resolve(path))),
      PortBindings: Object.fromEntries(bindings),
      RestartPolicy: restartPolicyOf(flags.restart || "no"),
      NetworkMode: network,
    },
  }
}
