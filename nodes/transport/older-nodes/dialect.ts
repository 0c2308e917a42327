import { releaseLabel, releaseSupports } from "../../../core/model/features.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { firstRelease } from "../links/hello.ts"
import { formatRefusal } from "./first-format.ts"
import { FirstRelease } from "./first-release.ts"

/** Translates what is said on one link to a peer of an earlier release. */
export interface Dialect {
  /** What the peer is to be sent in place of an envelope; a text: why it cannot be told. */
  send(envelope: Envelope): ReadonlyArray<Envelope> | string
  /** What the peer means by an envelope. */
  receive(envelope: Envelope): ReadonlyArray<Envelope>
}

/** Undefined for a peer that speaks as this release does. `newestFormat`: of the store, if its release does not say. */
export function dialectOf(release: string, newestFormat: number = storeFormat): Dialect | undefined {
  const format = releaseSupports(release, "history") ? newestFormat : 1
  // Earlier releases would close the link at an envelope of the kind "disk", or at a problem that they do not know.
  const takesDisks = releaseSupports(release, "disk-reports")
  const takesCpu = releaseSupports(release, "cpu-reports")
  if (format >= storeFormat && takesCpu) return undefined
  const refusal = formatRefusal(format)
  const older = release === firstRelease ? new FirstRelease() : undefined
  return {
    send: (given) => {
      if (given.kind === "disk" && !takesDisks) return []
      const envelope = takesCpu ? given : withoutLackOfCpu(given)
      return refusal(envelope) ?? older?.send(envelope) ?? [envelope]
    },
    receive: (envelope) => older?.receive(envelope) ?? [envelope],
  }
}

function withoutLackOfCpu(envelope: Envelope): Envelope {
  if (envelope.kind !== "agent" || envelope.message.type !== "heartbeat" || !envelope.message.problems) return envelope
  const problems = envelope.message.problems.filter(({ Type }) => Type !== "lacks-cpu")
  return { ...envelope, message: { ...envelope.message, problems } }
}

/** A node's registration with its release; other messages as they are. */
export function withRelease(envelope: Envelope, release: string): Envelope {
  if (envelope.kind !== "agent" || envelope.message.type !== "register") return envelope
  const { message } = envelope
  const { Engine } = message.description
  const Labels = { ...Engine.Labels, [releaseLabel]: release }
  return {
    kind: "agent",
    message: { ...message, description: { ...message.description, Engine: { ...Engine, Labels } } },
  }
}
