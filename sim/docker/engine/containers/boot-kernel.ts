import { bytesOf } from "../../../../core/files/bytes.ts"
import { partsOf } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import { containerKeysOf } from "../../../../core/model/labels/values/container-keys.ts"
import { Random } from "../../../../core/random.ts"
import { simulatedNetcat } from "../../../../nodes/protocol/exec-session.ts"
import type { Disks } from "../../files/disks.ts"
import { programName } from "../../files/paths.ts"
import { contentsOf } from "../../images/contents.ts"
import { Kernel } from "../../kernel/kernel.ts"
import type { Program } from "../../kernel/process.ts"
import { cgroupMount, systemMounts } from "../../kernel/system-files.ts"
import { userland } from "../../userland.ts"
import { baseOf, hostnameOf, type SimulatedContainer } from "./container.ts"
import { containerFiles, isLoose, type KernelEnvironment } from "./container-kernel.ts"
import { isStandIn, policyOf } from "./policy.ts"
import { standInCheck } from "./stand-in.ts"

/** Memory and CPUs of a host, for containers without limits. */
const machine = { memory: 8 * 2 ** 30, cpus: 4 }
const processes_max = 1_000

/**
 * Creates the kernel of a running container, with no process yet. `age_ms` is how long its program has run without a
 * kernel.
 */
export function bootKernel(
  container: SimulatedContainer,
  now: Instant,
  { disks, heap, sandbox, host, woken, wallOffset }: KernelEnvironment,
  ended: (exitCode: number, outOfMemory: boolean) => void,
  age_ms = 0,
): Kernel {
  const limits = container.Request.spec.Resources?.Limits ?? {}
  const other: Program = (process, args) => userland().unsimulated(process, args, container.Settings?.IsBuildStep)
  const exposed = Object.keys(container.Defaults?.ExposedPorts ?? {}).map((port) => Number.parseInt(port, 10))
  // The limits are read from the kernel, because `docker update` changes them there.
  const limitsNow = () => ({
    ...((limits.MemoryBytes || kernel.memoryLimit !== machine.memory) && { memory: kernel.memoryLimit }),
    ...((limits.NanoCPUs || kernel.cpus !== machine.cpus) && { cpus: kernel.cpus }),
  })
  const kernel: Kernel = new Kernel({
    now,
    wallOffset,
    // A separate random sequence, so that looking into a container does not change the rest of the run.
    random: new Random(`${container.Id} ${now}`),
    files: containerFiles(container, disks, () => kernel.wallClock, [
      ...systemMounts(
        () => kernel,
        Number(container.Settings?.HostConfig.ShmSize) || containerKeysOf(container.Request.spec).ShmSize,
      ),
      cgroupMount(() => kernel, limitsNow),
    ]),
    hostname: hostnameOf(container),
    ulimits: container.Request.spec.ContainerSpec?.Ulimits ?? [],
    memory: limits.MemoryBytes || machine.memory,
    heap,
    cpus: limits.NanoCPUs ? limits.NanoCPUs / 1e9 : machine.cpus,
    pids: Math.min(limits.Pids || processes_max, processes_max),
    program: (name) =>
      (name === container.Defaults?.Cmd?.[0] && /^(nginx|httpd-)/.test(name) && isStandIn(container)) ||
      (name === "hello" && container.Base !== undefined && !baseOf(container).startsWith("hello-world"))
        ? other
        : (userland().knownProgram(name) ?? other),
    // An unknown image is assumed to have every program.
    missing: (name) =>
      name === standInCheck ||
      name === simulatedNetcat ||
      contentsOf(baseOf(container)).mayHave(name, kernel.files, isLoose(container))
        ? (userland().knownProgram(programName(name)) ?? other)
        : undefined,
    hasAllFiles: hasAllFiles(container),
    unknownMounts: unknownMounts(container, disks),
    server: {
      startup_ms:
        container.Defect === undefined
          ? Math.max(0, (container.StartupMillis ?? 0) - age_ms)
          : Number.POSITIVE_INFINITY,
      stopSignal: container.StopSignal,
      stopExitCode: container.StopExitCode,
      ports:
        exposed.length > 0 ? exposed : (container.Request.ports ?? []).flatMap(({ TargetPort }) => TargetPort ?? []),
    },
    isBuildStep: container.Settings?.IsBuildStep === true,
    policy: policyOf(container),
    host: () => host?.(container),
    network: () => sandbox?.(container),
    ended,
    ...(woken && { woken }),
  })
  return kernel
}

/**
 * Whether all of a container's files are known, because its image has no application of its own. That is not certain
 * for a task, whose bare `node` image may stand for an application's image, or mount the application from a real host.
 */
const hasAllFiles = (container: SimulatedContainer): boolean =>
  /^(node|python|alpine|debian|ubuntu)([:@]|$)/.test(baseOf(container)) && !isLoose(container)

/**
 * The paths whose real contents are unknown. Only tasks have any. A host path with files in it counts as known, because
 * the test or the user has filled it.
 */
function unknownMounts(container: SimulatedContainer, disks: Disks): ReadonlyArray<string> {
  if (container.Settings) return []
  const pathOf = (text = ""): string => bytesOf(`/${partsOf(text).join("/")}`)
  const madeUp = (container.Request.spec.ContainerSpec?.Mounts ?? []).filter(({ Type, Source, BindOptions }) => {
    const entry = Type === "bind" && !BindOptions?.CreateMountpoint && disks.host.get(pathOf(Source))
    return entry && entry.type === "folder" && entry.entries.size === 0
  })
  const image = baseOf(container)
  const isUnknown = !contentsOf(image).isListed && !/^scratch(:|$)/.test(image)
  return [...(isUnknown ? ["/"] : []), ...madeUp.map(({ Target }) => pathOf(Target))]
}
