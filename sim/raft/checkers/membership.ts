import {
  type ConfigurationData,
  decodeConfiguration,
  type Index,
  type MemberId,
  type RaftOutput,
} from "../../../raft/index.ts"
import type { Checker, MemberView, Observation } from "../observation.ts"

/** A removed ID is in no later configuration, and a stopped member has no outputs. */
export class RemovedStaysRemoved implements Checker {
  readonly name = "removed stays removed"
  /** For each removed member, the index of the first committed configuration that was seen without it. */
  readonly #removed = new Map<MemberId, Index>()
  readonly #stopped = new Set<MemberId>()

  observe(event: Observation): string | undefined {
    const { id } = event.member
    if (event.type === "started") this.#stopped.delete(id)
    if (event.type !== "stepped") return undefined
    const { status, outputs } = event
    if (this.#stopped.has(id) && outputs.length > 0) return `member ${id} has stopped and goes on`
    if (status.role === "stopped") this.#stopped.add(id)
    const { configuration, configurationIndex, commit } = status
    if (configurationIndex > commit) return undefined
    for (const gone of configuration.removed) {
      if (!this.#removed.has(gone)) this.#removed.set(gone, configurationIndex)
    }
    return this.#checkLater(configuration, configurationIndex)
  }

  #checkLater({ voters, outgoing, learners }: ConfigurationData, index: Index): string | undefined {
    for (const [gone, since] of this.#removed) {
      if (index >= since && [voters, outgoing, learners].some((list) => list.includes(gone)))
        return `${gone} was removed at ${since} and belongs to the configuration at ${index}`
    }
    return undefined
  }
}

/** A member uses the latest configuration in its log, committed or not, and no other (§6). */
export class ConfigurationOfTheLog implements Checker {
  readonly name = "configuration of the log"

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped") return undefined
    const { member, status, outputs } = event
    const { configuration, configurationIndex } = status
    // Only these outputs change the log or the configuration.
    if (!outputs.some(({ type }) => type === "save" || type === "configuration")) return undefined
    for (const output of outputs) {
      if (output.type !== "save") continue
      const later = output.entries.find(({ index, kind }) => kind === "configuration" && index > configurationIndex)
      if (later !== undefined) return `member ${member.id} ignores the configuration at ${later.index}`
    }
    return isThere(member, configuration, configurationIndex)
      ? undefined
      : `member ${member.id} uses a configuration that its log does not have at ${configurationIndex}`
  }
}

function isThere({ log }: MemberView, configuration: ConfigurationData, index: Index): boolean {
  if (index <= (log.snapshot?.index ?? 0)) return true
  const entry = log.entry(index)
  if (entry?.kind !== "configuration") return false
  return JSON.stringify(decodeConfiguration(entry.data).data()) === JSON.stringify(configuration)
}

/**
 * A leader changes the members only after it has committed an entry of its term. Until then, another leader's change
 * may still win, and the majorities of the two changes need not overlap.
 */
export class ChangeAfterCommit implements Checker {
  readonly name = "change after a commit"

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped" || event.status.role !== "leader") return undefined
    const { log, id } = event.member
    const { term, commit, configurationIndex } = event.status
    if (log.entry(configurationIndex)?.term !== term || (log.entry(commit) ?? log.snapshot)?.term === term)
      return undefined
    return `member ${id} changes the members at ${configurationIndex}, and has committed nothing of its term ${term}`
  }
}

/** A snapshot names the members of its own index, not those of a later entry, which may be taken back (§7). */
export class SnapshotConfiguration implements Checker {
  readonly name = "snapshot's configuration"
  /** The configurations in the entries that members have reported as committed, by index. */
  readonly #committed = new Map<Index, string>()

  observe(event: Observation): string | undefined {
    if (event.type !== "stepped") return undefined
    for (const output of event.outputs) {
      if (output.type === "committed") this.#note(output)
      if (output.type !== "save" || output.snapshot === undefined) continue
      const { index, configuration } = output.snapshot
      const expected = this.#at(index)
      const found = textOf(configuration)
      if (expected !== undefined && expected !== found)
        return `member ${event.member.id} keeps a snapshot of ${index} with ${found} instead of ${expected}`
    }
    return undefined
  }

  #note({ entries }: RaftOutput & { readonly type: "committed" }): void {
    for (const { index, kind, data } of entries)
      if (kind === "configuration") this.#committed.set(index, textOf(decodeConfiguration(data).data()))
  }

  /** The last configuration committed at or before an index, or undefined if there is none. */
  #at(index: Index): string | undefined {
    let latest = 0
    for (const at of this.#committed.keys()) if (at <= index && at > latest) latest = at
    return this.#committed.get(latest)
  }
}

const textOf = (configuration: ConfigurationData): string => JSON.stringify(configuration)
