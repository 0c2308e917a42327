// Steps that change what the user has deployed. They are drawn before the setup runs, so they select by number.
import type { Service } from "../../../core/model/service.ts"
import type { Random } from "../../../core/random.ts"
import { taskIdLabel } from "../../../nodes/agent/container-request.ts"
import { nth } from "../../actions/cluster-row.ts"
import { replicaOf } from "../../actions/engines.ts"
import type { FaultKind } from "../../actions/row.ts"
import { baseRelease } from "../../actions/stacks.ts"
import type { Action } from "../../actions/table.ts"
import type { World } from "../../world/world.ts"
import { choose } from "./draw-steps.ts"
import type { ClusterAction } from "./schedule.ts"

/** Whether a stack, service or container is given as "#0", "#1" and so on. */
export const isNumbered = (name: string | undefined): name is `#${number}` => /^#\d+$/.test(name ?? "")

/** Ways to draw the operator's steps of one run. Most hit one service, so that they meet each other. */
export function operatorDraws(
  random: Random,
  faults: ReadonlyArray<FaultKind>,
  hosts: ReadonlyArray<string>,
): ReadonlyArray<() => Action> {
  let last: string | undefined
  const service = (): string => {
    if (last === undefined || random.chance(0.3)) last = `#${random.int(60)}`
    return last
  }
  const closed: Array<string> = []
  const close = (how: "drain" | "pause") => (): Action => {
    const reopened = random.chance(0.5) ? closed.shift() : undefined
    if (reopened) return { do: "activate", host: reopened }
    const host = choose(random, hosts)
    closed.push(host)
    return { do: how, host }
  }

  const draws: Partial<Record<FaultKind, () => Action>> = {
    drain: close("drain"),
    pause: close("pause"),
    scale: () => ({ do: "scale", service: service(), replicas: random.int(7) }),
    update: () => ({ do: "force-update", service: service() }),
    rollback: () => ({ do: "rollback", service: service() }),
    remove: () => ({ do: "remove-service", service: service() }),
    ...releaseDraws(random, faults),
    kill: () => ({ do: choose(random, ["exit", "exit", "oom", "unhealthy"]), container: `#${random.int(60)}` }),
  }
  const allowed = faults.flatMap((kind) => draws[kind] ?? [])
  return allowed.length === 0 ? [] : Array.from({ length: random.range(3, 12) }, () => choose(random, allowed))
}

/**
 * Ways to draw deploys and rollbacks. All releases of a run are of one stack, and each deploy has a version of its own.
 */
function releaseDraws(
  random: Random,
  faults: ReadonlyArray<FaultKind>,
): Record<"deploy" | "rollback-stack", () => Action> {
  const pick = (): string => `#${random.int(60)}`
  let stack: string | undefined
  let version = 0
  let isLastDeploy = false

  const deploy = (): Action => {
    stack ??= pick()
    isLastDeploy = true
    const change = choose(random, [{}, {}, { broken: pick() }, { without: pick() }])
    return { do: "deploy-stack", stack, version: ++version, ...change, ...(random.chance(0.6) && { undo: true }) }
  }

  const rollBack = (): Action => {
    if (faults.includes("deploy") && !isLastDeploy && random.chance(0.7)) return deploy()
    stack ??= pick()
    isLastDeploy = false
    return { do: "rollback-stack", stack, ...(random.chance(0.25) && { to: random.range(1, version + 1) }) }
  }
  return { deploy, "rollback-stack": rollBack }
}

const select = (names: ReadonlyArray<string>, name: string): string =>
  isNumbered(name) ? (nth(names.toSorted(), Number(name.slice(1))) ?? name) : name

/** Replaces "#N" with a name: the Nth of those to which the step can apply, wrapping around. */
export function withNames(world: World, action: Action): Action {
  const store = world.bestStore()
  if ("stack" in action && store) {
    const stack = select([...new Set(Array.from(store.all("releases"), ({ Stack }) => Stack))], action.stack)
    if (action.do === "rollback-stack") return { ...action, stack }

    const names = baseRelease(store, stack)?.Services.map(({ Name }) => Name) ?? []
    const { broken, without } = action
    return {
      ...action,
      stack,
      ...(broken && { broken: select(names, broken) }),
      ...(without && { without: select(names, without) }),
    }
  }

  if ("service" in action && isNumbered(action.service)) {
    const suits = ({ Spec, PreviousSpec }: Service): boolean =>
      (action.do !== "scale" || Spec.Mode?.Replicated !== undefined) &&
      (action.do !== "rollback" || PreviousSpec !== undefined)
    const names = [...(store?.all("services") ?? [])].filter(suits).map(({ Spec }) => Spec.Name)
    return { ...action, service: select(names, action.service) }
  }

  if ("container" in action && isNumbered(action.container)) {
    const running = world.hosts.flatMap(({ name: host, engine }) =>
      engine
        .containers()
        .filter(({ State, Request }) => State.Status === "running" && Request.labels[taskIdLabel])
        .map(({ Name, Request }) => ({ host, Name, labels: Request.labels })),
    )
    const name = select(
      running.map(({ Name }) => Name),
      action.container,
    )
    return { ...action, ...(lastingName(running, name, action.host) ?? { container: name }) }
  }
  return action
}

/** The fields that `withNames` changes in a step. */
export function selectedNames(world: World, step: ClusterAction): object {
  if (!("stack" in step || "service" in step || "container" in step)) return {}
  const written: Readonly<Record<string, unknown>> = { ...step }
  return Object.fromEntries(Object.entries(withNames(world, step)).filter(([key, value]) => written[key] !== value))
}

interface RunningContainer {
  readonly host: string
  readonly Name: string
  readonly labels: Readonly<Record<string, string>>
}

/**
 * A name for a container that does not depend on its task's ID, which changes with the stack: its replica, such as
 * "shop_web.2", or for a global service the service and the host. Undefined if that would match another container too.
 */
function lastingName(
  running: ReadonlyArray<RunningContainer>,
  name: string,
  givenHost: string | undefined,
): { readonly container: string; readonly host?: string } | undefined {
  const chosen = running.find(({ Name }) => Name === name)
  if (chosen === undefined) return undefined
  const replica = replicaOf(name)
  if (running.some((other) => other !== chosen && replicaOf(other.Name) === replica)) return undefined

  const service = chosen.labels["com.docker.swarm.service.name"]
  const isGlobal = replica === `${service}.${chosen.labels["com.docker.swarm.node.id"]}`
  return isGlobal && service && givenHost === undefined
    ? { container: service, host: chosen.host }
    : { container: replica }
}
