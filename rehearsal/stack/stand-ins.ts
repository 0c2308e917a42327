// Replaces a stack's programs by stand-ins that the simulation can run. The contents of images and hosts are unknown,
// so a command that needs them is assumed to work.

import { descope, type StackSpecs } from "../../compose/index.ts"
import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { type Millis, seconds } from "../../core/instant.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import { hooksLabel } from "../../core/model/labels/values/hooks.ts"
import { standInPortsLabel } from "../../sim/docker/engine/containers/policy.ts"
import { standInCheck } from "../../sim/docker/engine/containers/stand-in.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import { wellKnownImages } from "../../sim/docker/images/configs.ts"
import type { Release } from "../action.ts"
import { knownOf } from "./known-images.ts"
import { isJob, type ServiceProfile } from "./profile.ts"
import { onSimulatedHost } from "./windows-paths.ts"

/** The default startup time of a server. `jobTime` is the default duration of a job. */
const startup: Millis = seconds(1)
const jobTime: Millis = seconds(5)

/** The image reference that stands for a new release of `image` with the given behaviour. */
export const releaseImage = (image: string, release: Release): string =>
  `${repositoryOf(image)}:${release === "missing" ? "nosuch-release" : `next-${release}`}`

const saidStartup = (image: string, said: ReadonlyArray<ImageBehaviour>): Millis | undefined =>
  said.findLast(({ repository, startup_ms }) => repository === repositoryOf(image) && startup_ms !== undefined)
    ?.startup_ms

/**
 * The behaviour of every image in a stack, and of its next releases. `said` is what the user and registries have
 * reported.
 */
export function releasesOf(stack: StackSpecs, said: ReadonlyArray<ImageBehaviour> = []): ReadonlyArray<ImageBehaviour> {
  const tags = stack.services.map(({ TaskTemplate }) => familiarName(TaskTemplate.ContainerSpec?.Image ?? ""))
  return [...new Set(tags.map(repositoryOf))].flatMap((repository) => {
    const startup_ms = saidStartup(repository, said) ?? knownOf({ Image: repository }).startup_ms ?? startup
    const exists = !repository.startsWith("nosuch/")
    return [
      {
        repository,
        startup_ms,
        exists,
        ...(knownOf({ Image: repository }).hasCheck && { healthcheck: { Test: passing } }),
      },
      // Only a registry knows which tags exist, so those in the file are assumed to.
      ...tags
        .filter((tag) => repositoryOf(tag) === repository && !/:no-?such/.test(tag))
        .map((tag) => ({ repository: tag })),
      { repository: releaseImage(repository, "good"), startup_ms },
      { repository: releaseImage(repository, "exits"), startup_ms, defect: "exits" as const },
      { repository: releaseImage(repository, "hangs"), startup_ms, defect: "hangs" as const },
    ]
  })
}

/** Matches the shell commands that need neither files nor the network, such as `true` and `sleep 5`. */
const closed = /^(|true|false|:|done|fi|exit( \d+)?|sleep ([\d.]+[smhd]?|infinity)|echo\b.*)$/
/** Matches a plain nc, wget or curl command. The first group is the host that it connects to. */
const asking = /^(?:nc|wget|curl)(?: -[\w-]+(?: [\d-]+| \/dev\/null)?)* (?:http:\/\/)?([\w-]+)(?:[: ]\d+)?\/?$/

/** Whether the simulation can run a command as written: it needs nothing but a shell and connections to `services`. */
function isKnowable(command: string, services: ReadonlySet<string>): boolean {
  if (/[$`<>]/.test(command)) return false
  const commands = command
    .replace(/^(\/bin\/)?sh -c /, "")
    .split(/[;\n|&]+/)
    .map((one) => one.trim().replace(/^((while|until|do|if|then|else|!)(\s+|$))+/, ""))
  return commands.every((one) => closed.test(one) || services.has(asking.exec(one)?.[1] ?? ""))
}

const lasting = ["sleep", "infinity"]

/**
 * Keeps a container running like a server. Without a command, every image does that except a base image, whose shell
 * would exit at once. That gets `sleep infinity`.
 */
const asServer = (container: ContainerSpec): ContainerSpec =>
  wellKnownImages.some(({ repository, entrypoint }) => entrypoint && repository === repositoryOf(container.Image ?? ""))
    ? { ...container, Command: lasting }
    : container

/**
 * Makes a container exit like a job. If its program is unknown, it sleeps for its image's `startup` time, or 5 s by
 * default, and succeeds.
 */
export const asJob = (container: ContainerSpec, said: ReadonlyArray<ImageBehaviour>): ContainerSpec =>
  ["", lasting.join(" ")].includes(commandOf(container))
    ? { ...container, Command: ["sleep", String((saidStartup(container.Image ?? "", said) ?? jobTime) / 1_000)] }
    : container

/**
 * The ports that may be open, by the full name of the service. A service without an entry accepts connections on every
 * port.
 */
export type OpenPorts = ReadonlyMap<string, ReadonlyArray<number>>

export const openPortsOf = (profiles: ReadonlyArray<ServiceProfile>): OpenPorts =>
  new Map(
    profiles.flatMap(({ spec, listener: { ports, possible } }) =>
      ports ? [[spec.Name, [...ports, ...possible]]] : [],
    ),
  )

interface StandInOptions {
  readonly ports?: OpenPorts | undefined
  /** The names of services to treat as jobs, which exit, in addition to those that `isJob` recognizes. */
  readonly jobs?: ReadonlyArray<string>
  /** The services that commands can connect to. Default: those of `stack`. */
  readonly names?: ReadonlyArray<string>
}

/**
 * Replaces the commands and health checks that the simulation cannot run. A command is replaced by a plain server or
 * job, and a health check by one that passes.
 */
export function withStandIns(
  stack: StackSpecs,
  said: ReadonlyArray<ImageBehaviour>,
  { ports, jobs = [], names = stack.services.map(({ Name }) => descope(stack.namespace, Name)) }: StandInOptions = {},
): StackSpecs {
  const services = stack.services.map((spec) => {
    const others = new Set(names.filter((name) => name !== descope(stack.namespace, spec.Name)))
    const { ContainerSpec = {} } = spec.TaskTemplate
    const { Command, Args, Healthcheck, User, Groups, Dir, ...rest } = ContainerSpec
    const [kind = "NONE", ...check] = Healthcheck?.Test ?? []
    const isChecked = kind === "NONE" || isKnowable(check.join(" "), others)
    const { [hooksLabel.name]: hooks, ...labels } = rest.Labels ?? {}
    const isKept = isKnowable(commandOf(ContainerSpec), others)
    const Mounts = rest.Mounts?.map((mount) =>
      mount.Source ? { ...mount, Source: onSimulatedHost(mount.Source) } : mount,
    )
    const container = {
      ...rest,
      ...(Mounts && { Mounts }),
      Labels: {
        ...labels,
        // The replaced fields go into a label, so that a change to them still replaces the tasks.
        "drydock.rehearsal": JSON.stringify([Command, Args, check, User, Groups, Dir, hooks]),
        [standInPortsLabel]: ports?.get(spec.Name)?.join() ?? "*",
      },
      // A relative working directory is kept, because an engine refuses it whatever the image contains.
      ...(Dir && !/^(\/|unset-)/.test(Dir) && { Dir }),
      ...(isKept && { ...(Command && { Command }), ...(Args && { Args }) }),
      ...(Healthcheck && { Healthcheck: isChecked ? Healthcheck : { ...Healthcheck, Test: passing } }),
    }
    const server = isKept ? container : asServer(container)
    return {
      ...spec,
      TaskTemplate: {
        ...spec.TaskTemplate,
        ContainerSpec: isJob(spec) || jobs.includes(spec.Name) ? asJob(container, said) : server,
      },
    }
  })
  return { ...stack, services }
}

/** A health check that passes. The engine lets no check pass before the server answers. */
const passing = ["CMD", standInCheck]

/**
 * Replaces an image's own health check with one that passes. An empty check means that the image has none. It is left
 * out, because an engine would run it and it would never pass.
 */
const withPassingCheck = ({ healthcheck, ...image }: ImageBehaviour): ImageBehaviour =>
  healthcheck?.Test?.[0]?.startsWith("CMD") ? { ...image, healthcheck: { ...healthcheck, Test: passing } } : image

/** How the simulated engines run the images of a stack. */
export const behavioursOf = (stack: StackSpecs, said: ReadonlyArray<ImageBehaviour>): ReadonlyArray<ImageBehaviour> => [
  ...releasesOf(stack, said),
  ...said.map(withPassingCheck),
]
