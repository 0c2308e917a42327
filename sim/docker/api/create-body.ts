import type { ContainerSpec, Mount, Ulimit } from "../../../core/model/container-spec.ts"
import type { PortConfig } from "../../../core/model/endpoint.ts"
import type { Limits } from "../../../core/model/resources.ts"
import { type Json, listAt, objectAt } from "../../../nodes/api/http/json.ts"
import type { ContainerNetwork, ContainerRequest } from "../../../nodes/engine/engine.ts"
import type { ContainerSettings } from "../engine/containers/container.ts"
import { tmpfsMounts } from "../engine/volumes/tmpfs.ts"

/** The body of POST /containers/create as the simulated engine takes it. */
export interface CreateBody {
  readonly container: ContainerRequest
  readonly settings: ContainerSettings
}

const texts = (value: Json, key: string): ReadonlyArray<string> => listAt(value, key).map(String)
const text = (value: Json, key: string): string => (typeof value[key] === "string" ? value[key] : "")
const textsByName = (value: Json): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(value).map(([key, one]) => [key, String(one)]))
const number = (value: Json, key: string): number => (typeof value[key] === "number" ? value[key] : 0)

export function readCreateBody(name: string, body: Json, imagePorts: ReadonlyArray<string>): CreateBody {
  const { HostConfig: _, NetworkingConfig, ...Config } = body
  const HostConfig = objectAt(body, "HostConfig")
  const { Name = "", MaximumRetryCount = 0 } = objectAt(HostConfig, "RestartPolicy")
  const networks = networksOf(text(HostConfig, "NetworkMode"), objectAt(NetworkingConfig, "EndpointsConfig"))
  const log = objectAt(HostConfig, "LogConfig")
  const Options = textsByName(objectAt(log, "Config"))
  const LogDriver = { Name: text(log, "Type") || (Object.keys(Options).length > 0 ? "json-file" : ""), Options }
  const container: ContainerRequest = {
    name,
    spec: {
      ContainerSpec: specOf(Config, HostConfig),
      Resources: { Limits: limitsOf(HostConfig) },
      ...(LogDriver.Name && { LogDriver }),
    },
    labels: textsByName(objectAt(Config, "Labels")),
    ports: portsOf(Config, HostConfig, imagePorts),
    ...(text(Config, "Hostname") && { hostname: text(Config, "Hostname") }),
    ...(networks && { networks }),
  }
  return {
    container,
    settings: {
      Config,
      HostConfig,
      Endpoints: Object.fromEntries(
        Object.entries(objectAt(NetworkingConfig, "EndpointsConfig")).map(([key, one]) => [
          key.replace(/^default$/, "bridge"),
          objectAt(one),
        ]),
      ),
      RestartPolicy: { Name: String(Name) || "no", MaximumRetryCount: Number(MaximumRetryCount) },
      AutoRemove: HostConfig.AutoRemove === true,
    },
  }
}

/** Whether a container has no command, because `--entrypoint ''` also removes the image's. */
export const lacksCommand = (config: Json): boolean =>
  texts(config, "Entrypoint").length === 1 && texts(config, "Entrypoint")[0] === "" && texts(config, "Cmd").length === 0

function specOf(config: Json, host: Json): ContainerSpec {
  const entrypoint = texts(config, "Entrypoint").filter((word) => word !== "")
  const command = texts(config, "Cmd")
  // After an empty entrypoint, the command runs by itself.
  const isEmptied = texts(config, "Entrypoint").length > 0 && entrypoint.length === 0
  const healthcheck = objectAt(config, "Healthcheck")
  return {
    Image: text(config, "Image"),
    ...(entrypoint.length > 0 && { Command: entrypoint }),
    ...(isEmptied && command.length > 0 && { Command: command }),
    ...(!isEmptied && command.length > 0 && { Args: command }),
    Env: texts(config, "Env"),
    Mounts: mountsOf(config, host),
    ...(text(config, "WorkingDir") && { Dir: text(config, "WorkingDir") }),
    ...(text(config, "User") && { User: text(config, "User") }),
    ...(text(config, "StopSignal") && { StopSignal: text(config, "StopSignal") }),
    ...(typeof config.StopTimeout === "number" && { StopGracePeriod: config.StopTimeout * 1e9 }),
    ...(Object.keys(healthcheck).length > 0 && { Healthcheck: healthcheck }),
    ...(config.Tty === true && { TTY: true }),
    ...(config.OpenStdin === true && { OpenStdin: true }),
    ...(host.Init === true && { Init: true }),
    ...(host.ReadonlyRootfs === true && { ReadOnly: true }),
    CapabilityAdd: host.Privileged === true ? ["ALL"] : texts(host, "CapAdd"),
    CapabilityDrop: host.Privileged === true ? [] : texts(host, "CapDrop"),
    Groups: texts(host, "GroupAdd"),
    OomScoreAdj: number(host, "OomScoreAdj"),
    Ulimits: listAt(host, "Ulimits").map((one) => objectAt(one) as unknown as Ulimit),
    Hosts: texts(host, "ExtraHosts").map((pair) => {
      const [, name = "", address = ""] = /^([^:=]*)[:=](.*)$/.exec(pair) ?? []
      return `${address === "host-gateway" ? "172.17.0.1" : address} ${name}`
    }),
    DNSConfig: {
      Nameservers: texts(host, "Dns"),
      Search: texts(host, "DnsSearch"),
      ...(texts(host, "DnsOptions").length > 0 && { Options: texts(host, "DnsOptions") }),
    },
  }
}

export function limitsOf(host: Json): Limits {
  const ranges = [...text(host, "CpusetCpus").matchAll(/(\d+)(?:-(\d+))?/g)]
  const pinned = ranges.reduce((sum, [, from, to = from]) => sum + Number(to) - Number(from) + 1, 0)
  const quota =
    number(host, "CpuQuota") > 0 ? (number(host, "CpuQuota") / (number(host, "CpuPeriod") || 100_000)) * 1e9 : 0
  return {
    MemoryBytes: number(host, "Memory"),
    NanoCPUs: number(host, "NanoCpus") || quota || pinned * 1e9,
    Pids: Math.max(0, number(host, "PidsLimit")),
  }
}

function mountsOf(config: Json, host: Json): ReadonlyArray<Mount> {
  const binds = texts(host, "Binds").map((bind): Mount => {
    const [source = "", target = "", options = ""] = bind.split(":")
    const ReadOnly = options.split(",").includes("ro")
    if (target === "") return { Type: "volume", Target: source }
    if (!source.startsWith("/")) return { Type: "volume", Source: source, Target: target, ReadOnly }
    const Propagation = (["private", "shared", "rshared", "slave", "rslave"] as const).find((one) =>
      options.split(",").includes(one),
    )
    return {
      Type: "bind",
      Source: source,
      Target: target,
      ReadOnly,
      BindOptions: { CreateMountpoint: true, ...(Propagation && { Propagation }) },
    }
  })
  const mounts = listAt(host, "Mounts").map((mount) => objectAt(mount) as Mount)
  const named = [...binds, ...mounts, ...tmpfsMounts(objectAt(host, "Tmpfs"))]
  const unnamed = Object.keys(objectAt(config, "Volumes")).filter(
    (path) => !named.some(({ Target }) => Target === path),
  )
  return [...named, ...unnamed.map((Target): Mount => ({ Type: "volume", Target }))]
}

function portsOf(config: Json, host: Json, imagePorts: ReadonlyArray<string>): ReadonlyArray<PortConfig> {
  const published = Object.entries(objectAt(host, "PortBindings")).flatMap(([port, bindings]) =>
    (Array.isArray(bindings) ? bindings : []).map((binding) =>
      portOf(port, Number(text(objectAt(binding), "HostPort")) || 0),
    ),
  )
  if (host.PublishAllPorts !== true) return published
  const exposed = [...Object.keys(objectAt(config, "ExposedPorts")), ...imagePorts]
  const others = [...new Set(exposed)].map((port) => portOf(port, 0))
  return [
    ...published,
    ...others.filter(
      (one) =>
        !published.some(({ TargetPort, Protocol }) => TargetPort === one.TargetPort && Protocol === one.Protocol),
    ),
  ]
}

function portOf(text: string, PublishedPort: number): PortConfig {
  const [port = "", protocol = "tcp"] = text.split("/")
  const Protocol = protocol === "udp" || protocol === "sctp" ? protocol : "tcp"
  return { Protocol, TargetPort: Number(port), PublishedPort, PublishMode: "host" }
}

/** A container's networks. Undefined means the engine's default bridge. */
function networksOf(mode: string, endpoints: Json): ReadonlyArray<ContainerNetwork> | undefined {
  const isDefault = mode === "" || mode === "default" || mode === "bridge"
  const others = Object.keys(endpoints).filter((name) => !name.startsWith("container:"))
  const names = [...(isDefault ? [] : [mode.replace(/^container:.*/, "none")]), ...others]
  if (names.every((name) => name === "default" || name === "bridge")) return undefined
  return [...new Set(names)].map((name) => {
    const endpoint = objectAt(endpoints, name)
    const address = text(objectAt(endpoint, "IPAMConfig"), "IPv4Address")
    return { id: name, name, aliases: texts(endpoint, "Aliases"), addresses: address ? [address] : [] }
  })
}
