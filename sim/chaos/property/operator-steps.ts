// Steps that change what the user has deployed. They are drawn before the setup runs, so they select by number.
import type { Service } from "../../../core/model/service.ts"
import type { Random } from "../../../core/random.ts"
import { nth } from "../../actions/cluster-row.ts"
import type { FaultKind } from "../../actions/row.ts"
import type { Action } from "../../actions/table.ts"
import type { World } from "../../cluster/world.ts"
import { choose } from "./draw-steps.ts"

/** Whether a service or container is given as "#0", "#1" and so on. */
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
    kill: () => ({ do: choose(random, ["exit", "exit", "oom", "unhealthy"]), container: `#${random.int(60)}` }),
  }
  const allowed = faults.flatMap((kind) => draws[kind] ?? [])
  return allowed.length === 0 ? [] : Array.from({ length: random.range(3, 12) }, () => choose(random, allowed))
}

/** Puts a name in place of a number. It counts round and round through those to which the step can apply. */
export function withNames(world: World, action: Action): Action {
  if ("service" in action && isNumbered(action.service)) {
    const suits = ({ Spec, PreviousSpec }: Service): boolean =>
      (action.do !== "scale" || Spec.Mode?.Replicated !== undefined) &&
      (action.do !== "rollback" || PreviousSpec !== undefined)
    const names = [...(world.bestStore()?.all("services") ?? [])].filter(suits).map(({ Spec }) => Spec.Name)
    return { ...action, service: nth(names.sort(), Number(action.service.slice(1))) ?? action.service }
  }

  if ("container" in action && isNumbered(action.container)) {
    const names = world.hosts
      .flatMap(({ engine }) => engine.containers())
      .filter(({ State, Request }) => State.Status === "running" && Request.labels["com.docker.swarm.task.id"])
      .map(({ Name }) => Name)
    return { ...action, container: nth(names.sort(), Number(action.container.slice(1))) ?? action.container }
  }
  return action
}
