import { releaseLabel, releaseSupports } from "../../../core/model/features.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { firstRelease } from "../links/hello.ts"
import { formatRefusal } from "./first-format.ts"
import { FirstRelease } from "./first-release.ts"

/** Translates the messages on one link for a peer of an earlier release. */
export interface Dialect {
  /** The envelopes to send to the peer in place of this one, or the reason why it cannot be translated. */
  send(envelope: Envelope): ReadonlyArray<Envelope> | string
  /** The envelopes that one from the peer stands for. */
  receive(envelope: Envelope): ReadonlyArray<Envelope>
}

/**
 * The dialect for a peer, or undefined if it needs no translation. `newestFormat` is the newest format of the store
 * that it reads, unless its release determines that.
 */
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
