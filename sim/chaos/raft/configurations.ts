import type { ConfigurationData, Index, MemberId } from "../../../raft/index.ts"
import type { Observation } from "../../raft/observation.ts"

interface Known {
  readonly index: Index
  readonly configuration: ConfigurationData
}

/** Configurations that may still be in use: the latest committed one, and all later ones of any member. */
export class Configurations {
  #known: Known[] = []

  see(event: Observation): void {
    if (event.type === "started") {
      const { configurationIndex, configuration, commit } = event.status
      this.#add({ index: configurationIndex, configuration })
      this.#forgetBefore(configurationIndex, commit)
    }
    if (event.type !== "stepped") return
    for (const output of event.outputs) {
      if (output.type === "configuration") this.#add({ index: output.index, configuration: output.configuration })
    }
    this.#forgetBefore(event.status.configurationIndex, event.status.commit)
  }

  get possible(): ReadonlyArray<ConfigurationData> {
    return this.#known.map(({ configuration }) => configuration)
  }

  #add(known: Known): void {
    if (known.configuration.voters.length > 0) this.#known.push(known)
  }

  #forgetBefore(index: Index, commit: Index): void {
    const first = this.#known[0]
    if (index > commit || first === undefined || first.index >= index) return
    this.#known = this.#known.filter((known) => known.index >= index)
  }
}

/**
 * The first members of `order` that are a quorum of every configuration, with all joining learners, which may become
 * voters at any moment.
 */
export function quorumOfAll(
  configurations: ReadonlyArray<ConfigurationData>,
  order: ReadonlyArray<MemberId>,
): ReadonlyArray<MemberId> {
  const core = new Set(configurations.flatMap(({ joining }) => joining))
  const voters = configurations.flatMap(({ voters, outgoing }) => (outgoing.length > 0 ? [voters, outgoing] : [voters]))
  const decides = () => voters.every((ids) => ids.filter((id) => core.has(id)).length * 2 > ids.length)
  for (const id of order) {
    if (decides()) break
    if (voters.some((ids) => ids.includes(id))) core.add(id)
  }
  return [...core].sort((a, b) => a - b)
}
