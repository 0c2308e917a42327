import { atLeast } from "../../core/api-version.ts"
import type { Instant } from "../../core/instant.ts"

/** What `docker events` shows: something that happened to a container, an image, or an object of the swarm. */
export interface EngineMessage {
  readonly Type: string
  readonly Action: string
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> }
  readonly scope: "local" | "swarm"
  readonly at: Instant
}

/** One line of GET /events. Before API 1.52, containers and images also have their fields in an older form. */
export function renderMessage({ Type, Action, Actor, scope, at }: EngineMessage, level: string): string {
  const old =
    Type === "container"
      ? { status: Action, id: Actor.ID, from: Actor.Attributes.image ?? "" }
      : Type === "image"
        ? { status: Action, id: Actor.ID }
        : {}
  const message = JSON.stringify({
    ...(!atLeast(level, "1.52") && old),
    Type,
    Action,
    Actor,
    scope,
    time: Math.floor(at / 1_000),
  })
  // Nanoseconds since 1970 do not fit into a number.
  return `${message.slice(0, -1)},"timeNano":${at}000000}\n`
}
