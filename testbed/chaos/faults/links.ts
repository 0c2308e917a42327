import type { Lan, Machine } from "../../lan.ts"
import type { Fault } from "./fault.ts"

type Direction = readonly [receiver: Machine, sender: Machine]

const inward = (own: Machine, other: Machine): ReadonlyArray<Direction> => [[own, other]]
const outward = (own: Machine, other: Machine): ReadonlyArray<Direction> => [[other, own]]
const bothWays = (own: Machine, other: Machine) => [...inward(own, other), ...outward(own, other)]

/** Packets are lost without a word to either side. Clients still reach every node, through its unix socket. */
export function linkFaults(lan: Lan): ReadonlyArray<Fault> {
  const drop =
    (directions: typeof inward, links: "all" | "one"): Fault["play"] =>
    async ({ cluster, node, length_ms, random, wait }) => {
      const others = cluster.nodes.filter((other) => other !== node)
      const lost = (links === "all" ? others : [random.pick(others)]).flatMap((other) =>
        node.machine && other?.machine ? directions(node.machine, other.machine) : [],
      )
      for (const direction of lost) lan.dropFrom(...direction)
      await wait(length_ms)
      for (const direction of lost) lan.acceptFrom(...direction)
    }
  return [
    { name: "cut off", weight: 2, deposes: true, play: drop(bothWays, "all") },
    { name: "deafen", play: drop(inward, "all") },
    { name: "mute", play: drop(outward, "all") },
    { name: "cut one link", play: drop(bothWays, "one") },
  ]
}
