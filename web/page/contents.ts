import { lessonAddress, storyAddress } from "./address.ts"

export interface Chapter {
  readonly name: string
  readonly title: string
  readonly address: string
}

const chapters = (
  addressOf: (name: string) => string,
  titles: Readonly<Record<string, string>>,
): ReadonlyArray<Chapter> => Object.entries(titles).map(([name, title]) => ({ name, title, address: addressOf(name) }))

/** The files of `web/stories/scripts/` and `web/lessons/texts/`, in the order in which they are best read. */
export const contents: Readonly<Record<string, ReadonlyArray<Chapter>>> = {
  "Raft from the beginning": chapters(storyAddress, {
    why: "Why several machines?",
    election: "An election",
    "split-vote": "A split vote",
    replication: "How a write is committed",
    "two-leaders": "A cut network, and two leaders",
    "election-restriction": "Who may be elected",
  }),
  "Raft in depth": chapters(storyAddress, {
    "log-repair": "Log repair (figure 7)",
    "figure-8": "A majority is not enough (figure 8)",
    "pre-vote": "Pre-vote",
    "check-quorum": "Check-quorum",
    transfer: "Leadership transfer",
    membership: "Membership change",
    snapshots: "Snapshots",
    reads: "Reads",
  }),
  "Docker, hands on": chapters(lessonAddress, {
    containers: "Containers",
    images: "Images",
    registry: "A registry",
    storage: "Storage",
    machines: "When machines fail",
    applications: "Several containers",
    "own-program": "Your own program",
  }),
  "Swarm, hands on": chapters(lessonAddress, {
    "first-swarm": "Your first swarm",
    "lost-leader": "Lose the leader, then the majority",
    partition: "Cut the network in two",
  }),
}

export function following(name: string): Chapter | undefined {
  const all = Object.values(contents).flat()
  return all.find((_, i) => all[i - 1]?.name === name)
}
