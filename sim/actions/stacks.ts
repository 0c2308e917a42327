import type { ServiceSpec } from "../../core/model/service.ts"
import type { ReleaseRecord } from "../../core/model/stack.ts"
import type { Reader } from "../../core/store/reader.ts"
import { releasesOf } from "../../nodes/manager/stacks/records.ts"
import { wantedBy } from "../../nodes/manager/stacks/rollback.ts"
import type { World } from "../world/world.ts"
import type { ClusterRows, Planned } from "./cluster-row.ts"
import { flag, integer, optional, text } from "./fields.ts"
import { at, noManager, type Requested, send } from "./requests.ts"

interface OnStack extends Requested {
  readonly stack: string
}

/** What an operator does to a stack that is already deployed. */
export interface StackActions {
  /** Deploys the stack again with `--prune`, and with `CHAOS_VERSION` in the environment of every service. */
  "deploy-stack": OnStack & {
    readonly version: number
    /** A service whose command fails in this version. */
    readonly broken?: string
    /** A service that this version does not have. */
    readonly without?: string
    /** The leader undoes the release if it fails, as after `drydock deploy`. */
    readonly undo?: boolean
  }
  "rollback-stack": OnStack & { readonly to?: number }
}

const versionPrefix = "CHAOS_VERSION="
const brokenCommand = ["sh", "-c", "echo broken by chaos; exit 1"]

/** The version that a `deploy-stack` has put into the environment of a spec or a container. */
export const versionIn = (env: ReadonlyArray<string> = []): string | undefined =>
  env.find((variable) => variable.startsWith(versionPrefix))?.slice(versionPrefix.length)

export const versionOf = (spec: ServiceSpec | undefined): string | undefined =>
  versionIn(spec?.TaskTemplate.ContainerSpec?.Env)

export const isBroken = ({ TaskTemplate }: ServiceSpec): boolean =>
  TaskTemplate.ContainerSpec?.Command?.join() === brokenCommand.join()

/**
 * The release that a `deploy-stack` starts from: the user's own last deploy, or else the oldest release that the
 * cluster still has and that is not broken.
 */
export function baseRelease(reader: Reader, stack: string): ReleaseRecord | undefined {
  const usable = releasesOf(reader, stack).filter(({ Services }) => !Services.some(isBroken))
  return (
    usable.findLast(({ Release, Services }) => Release.Action === "deploy" && !Services.some(versionOf)) ?? usable[0]
  )
}

function changedSpec(spec: ServiceSpec, { version, broken }: StackActions["deploy-stack"]): ServiceSpec {
  const { Env = [], ...container } = spec.TaskTemplate.ContainerSpec ?? {}
  const ContainerSpec = {
    ...container,
    Env: [...Env.filter((variable) => !variable.startsWith(versionPrefix)), `${versionPrefix}${version}`],
    ...(spec.Name === broken && { Command: brokenCommand }),
  }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}

function planDeploy(action: StackActions["deploy-stack"], world: World): Planned {
  const { stack, broken, without, undo = false } = action
  const store = world.bestStore()
  if (store === undefined) return noManager
  const base = baseRelease(store, stack)
  if (base === undefined) return { skipped: `stack ${stack} has no release` }

  const wanted = wantedBy(store, base)
  const unknown = [broken, without].find((name) => name && !wanted.Services.some(({ Name }) => Name === name))
  if (unknown) return { skipped: `stack ${stack} has no service ${unknown}` }

  const Services = wanted.Services.filter(({ Name }) => Name !== without).map((spec) => changedSpec(spec, action))
  if (Services.length === 0) return { skipped: `${without} is the only service of ${stack}` }
  return send(world, action, { op: "stack.deploy", stack: { ...wanted, Services }, prune: true, undo })
}

export const stackRows: ClusterRows<StackActions> = {
  "deploy-stack": {
    fields: {
      stack: text,
      version: integer(0),
      broken: optional(text),
      without: optional(text),
      undo: optional(flag),
      at,
    },
    apply: planDeploy,
    describe({ stack, version, broken, without, undo }) {
      const details = [broken && `${broken} is broken`, without && `without ${without}`, undo && "undone if it fails"]
      return [`stack deploy ${stack}: version ${version}`, ...details.filter(Boolean)].join(", ")
    },
  },
  "rollback-stack": {
    fields: { stack: text, to: optional(integer(1)), at },
    apply: ({ stack, to, at }, world) => send(world, { at }, { op: "stack.rollback", name: stack, ...(to && { to }) }),
    describe: ({ stack, to }) => `stack rollback ${to ? `--to ${to} ` : ""}${stack}`,
  },
}
