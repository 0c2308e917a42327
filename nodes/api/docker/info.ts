import * as Effect from "effect/Effect"
import { atLeast } from "../../../core/api-version.ts"
import { toRfc3339 } from "../../../core/instant.ts"
import { pluginsOf } from "../../../core/model/node.ts"
import type { Gateway, LocalView } from "../backend.ts"
import { ApiLevel } from "../http/protocol-version.ts"
import { json } from "../http/reply.ts"
import { type Route, route } from "../http/route.ts"
import { engine } from "./engine-build.ts"
import { infoWarnings, swarmSection } from "./swarm-section.ts"

/** GET /info. It succeeds in any state of the cluster, and reports problems in Swarm.Error. */
export const infoRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/info", () =>
    Effect.gen(function* () {
      const swarm = yield* swarmSection(gateway)
      const local = gateway.local()
      const Warnings = infoWarnings(null, local)
      return json(infoAt(yield* ApiLevel, { ...machine(local), Swarm: swarm, ...software, Warnings }))
    }),
  ),
]

/** The API version that removed each field. */
const untilLevel: Readonly<Record<string, string>> = {
  KernelMemory: "1.42",
  KernelMemoryTCP: "1.52",
  BridgeNfIptables: "1.50",
  BridgeNfIp6tables: "1.50",
}

/** The API version that added each field. */
const sinceLevel: Readonly<Record<string, string>> = { Containerd: "1.46", FirewallBackend: "1.49" }

const infoAt = (level: string, info: Readonly<Record<string, unknown>>): object =>
  Object.fromEntries(
    Object.entries(info).filter(([name]) => {
      const [since, until] = [sinceLevel[name], untilLevel[name]]
      return (since === undefined || atLeast(level, since)) && (until === undefined || !atLeast(level, until))
    }),
  )

function machine(local: LocalView): object {
  const { running, paused, stopped } = local.containers
  return {
    ID: local.nodeId,
    Containers: running + paused + stopped,
    ContainersRunning: running,
    ContainersPaused: paused,
    ContainersStopped: stopped,
    Images: local.images,
    Driver: "overlay2",
    DriverStatus: [
      ["Backing Filesystem", "extfs"],
      ["Supports d_type", "true"],
      ["Using metacopy", "false"],
      ["Native Overlay Diff", "true"],
      ["userxattr", "false"],
    ],
    Plugins: { Volume: pluginsOf("Volume"), Network: pluginsOf("Network"), Authorization: null, Log: pluginsOf("Log") },
    ...abilities,
    SystemTime: toRfc3339(local.now),
    KernelVersion: engine.kernelVersion,
    OperatingSystem: engine.operatingSystem,
    OSVersion: engine.osVersion,
    OSType: "linux",
    Architecture: engine.architecture,
    NCPU: local.cpus,
    MemTotal: local.memoryBytes,
    Name: local.hostname,
    ServerVersion: local.engineVersion,
  }
}

const abilities = {
  MemoryLimit: true,
  SwapLimit: true,
  KernelMemory: true,
  KernelMemoryTCP: true,
  CpuCfsPeriod: true,
  CpuCfsQuota: true,
  CPUShares: true,
  CPUSet: true,
  PidsLimit: true,
  IPv4Forwarding: true,
  BridgeNfIptables: true,
  BridgeNfIp6tables: true,
  Debug: false,
  NFd: 0,
  OomKillDisable: true,
  NGoroutines: 0,
  LoggingDriver: "json-file",
  CgroupDriver: "cgroupfs",
  CgroupVersion: "1",
  NEventsListener: 0,
}

const software = {
  IndexServerAddress: "https://index.docker.io/v1/",
  RegistryConfig: {
    InsecureRegistryCIDRs: ["::1/128", "127.0.0.0/8"],
    IndexConfigs: { "docker.io": { Name: "docker.io", Mirrors: [], Secure: true, Official: true } },
    Mirrors: null,
  },
  GenericResources: null,
  DockerRootDir: "/var/lib/docker",
  HttpProxy: "",
  HttpsProxy: "",
  NoProxy: "",
  Labels: [],
  ExperimentalBuild: false,
  Runtimes: {
    "io.containerd.runc.v2": { path: "runc" },
    runc: { path: "runc" },
  },
  DefaultRuntime: "runc",
  LiveRestoreEnabled: false,
  Isolation: "",
  InitBinary: "docker-init",
  ContainerdCommit: { ID: engine.containerd },
  RuncCommit: { ID: engine.runc },
  InitCommit: { ID: engine.init },
  SecurityOptions: ["name=seccomp,profile=builtin"],
  FirewallBackend: { Driver: "iptables" },
  CDISpecDirs: ["/etc/cdi", "/var/run/cdi"],
  Containerd: {
    Address: "/run/containerd/containerd.sock",
    Namespaces: { Containers: "moby", Plugins: "plugins.moby" },
  },
}
