import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { objectAt } from "../../../nodes/api/http/json.ts"
import { versionOfLabel } from "../../../nodes/protocol/release.ts"
import type { Input } from "../../world/input.ts"
import type { World } from "../../world/world.ts"
import { isAction } from "./actions.ts"

/** Thrown for a change to an object that has no counterpart. */
export class UnknownObject extends Error {
  override readonly name = "UnknownObject"
}

/** What each generated ID or name stands for, in words that two runs share, such as "service web 1" for the newest service web. */
export type Identities = ReadonlyMap<string, string>

/** Matches the ID of a swarm's object, a container or an image, and the name of a secret's or config's version. */
const generated = /\b([0-9a-f]{64}|[0-9a-z]{25})\b|^[\w.-]+\.[0-9a-f]{12}$/g

/** The fields in which a user may give the beginning of an ID. */
const abbreviated = /^(name|node|Image)$/

/** The identities of a world's nodes, services, tasks, containers, networks, secrets and configs. */
export function identitiesIn(world: World): Identities {
  const identities = new Map<string, string>()
  const store = world.bestStore()
  if (store === undefined) return identities
  const counts = new Map<string, number>()
  const add = (id: string | undefined, kind: string): void => {
    counts.set(kind, (counts.get(kind) ?? 0) + 1)
    if (id) identities.set(id, `${kind} ${counts.get(kind)}`)
  }
  const newestFirst = <A extends { readonly CreatedAt: string }>(all: Iterable<A>): ReadonlyArray<A> =>
    [...all].sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
  const hostOf = (id = ""): string | undefined => world.host(id)?.name ?? store.get("nodes", id)?.Description.Hostname

  for (const { ID } of newestFirst(store.all("nodes"))) add(ID, `node ${hostOf(ID)}`)
  for (const { ID, Spec } of [...store.all("services")]) add(ID, `service ${Spec.Name}`)
  for (const { ID, Spec } of [...store.all("networks")]) add(ID, `network ${Spec.Name}`)
  for (const table of ["secrets", "configs"] as const)
    for (const { ID, Spec } of newestFirst(store.all(table))) {
      const name = Spec.Labels?.[versionOfLabel] ?? Spec.Name
      add(ID, `${table} ${name}`)
      add(name === Spec.Name ? undefined : Spec.Name, `name in ${table} ${name}`)
    }
  for (const { ID, ServiceID, Slot, NodeID, Status } of newestFirst(store.all("tasks"))) {
    const replica = `${store.get("services", ServiceID)?.Spec.Name} ${Slot ?? hostOf(NodeID)}`
    add(ID, `task ${replica}`)
    if (Status.ContainerStatus?.ContainerID) add(Status.ContainerStatus.ContainerID, `container ${replica}`)
  }
  return identities
}

/** The ID of the image that an engine's response names, without "sha256:". */
export function imageIn(answer: Answer<unknown>): string | undefined {
  const { id } = objectAt(Result.getOrUndefined(answer))
  return typeof id === "string" ? /^sha256:(\w+)$/.exec(id)?.[1] : undefined
}

/** Copies a value, and replaces the generated IDs in it. A text that is the beginning of one of the `ids` counts as that. */
export function withIds<A>(value: A, ids: () => Iterable<string>, replace: (id: string) => string): A {
  return JSON.parse(JSON.stringify(value), (field, one: unknown) => {
    if (typeof one !== "string" || one.length > 1_000) return one
    const start = abbreviated.test(field) ? /^(?:sha256:)?([0-9a-z]{5,24})$/.exec(one)?.[1] : undefined
    const whole = start === undefined ? [] : [...ids()].filter((id) => !id.includes(".") && id.startsWith(start))
    return whole.length === 1 ? replace(whole.join()) : one.replace(generated, replace)
  })
}

/** Finds the objects of a world that correspond to those of another run. */
export class Counterparts {
  readonly #identities: Identities
  readonly #world: World
  /** This world's IDs by those of the other run. An object keeps its counterpart, also once either is removed. */
  readonly ids = new Map<string, string>()

  constructor(identities: Identities, world: World) {
    this.#identities = identities
    this.#world = world
  }

  /** Notes the response to a request that has made the image `original` in the other run. */
  noteImage(original: string | undefined, answer: Answer<unknown>): void {
    const id = imageIn(answer)
    if (original !== undefined && id !== undefined) this.ids.set(original, id)
  }

  /** An input with this world's IDs. Throws UnknownObject for an action on something that is not here. */
  translate(given: Input): Input {
    if (this.#identities.size === 0) return given
    const input = withIds(
      given,
      () => this.#identities.keys(),
      (id) => {
        const own = this.#counterpartOf(id)
        if (own === undefined && isAction(given)) throw new UnknownObject()
        return own ?? "unknown"
      },
    )
    if (input.type !== "engine") return input
    // A task may run on another host here.
    const { containerId, id, fault } = Object(input.request)
    const sought = String(containerId ?? fault?.containerId ?? id)
    const host = this.#world.hosts.find(({ engine }) => engine.container(sought)?.Id === sought)
    return host ? { ...input, host: host.name } : input
  }

  #counterpartOf(id: string): string | undefined {
    const identity = this.#identities.get(id)
    if (identity === undefined) return id
    if (!this.ids.has(id))
      for (const [own, other] of identitiesIn(this.#world)) if (other === identity) this.ids.set(id, own)
    return this.ids.get(id)
  }
}
