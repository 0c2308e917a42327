import type { Random } from "../../core/random.ts"
import type { DataPlaneOptions } from "../docker/engine/networks/data-plane.ts"
import { goodConditions } from "../network/conditions.ts"
import type { Network } from "../network/network.ts"

/**
 * What the simulated network does to the packets of containers.
 *
 * @param random - A sequence of its own, so that their traffic does not change what happens to that of daemons.
 */
export const containerLinks = (
  network: Pick<Network<unknown>, "connected" | "linkConditions">,
  random: Random,
): Pick<DataPlaneOptions, "passes" | "packet_ms"> => ({
  // A link that loses everything counts as cut.
  passes: (from, to) => network.connected(from, to) && network.linkConditions(from, to).loss < 1,

  // Only injected latency counts. TCP hides duplicates and the order of packets from programs.
  packet_ms(from, to) {
    if (from === to) return 0
    const link = network.linkConditions(from, to)
    if (link.loss < 1 && random.chance(link.loss)) return undefined

    const { latency_ms_min: min, latency_ms_max: max } = link
    const isUsual = min === goodConditions.latency_ms_min && max === goodConditions.latency_ms_max
    const extra_ms = random.chance(link.delay) ? random.range(link.extra_ms_min, link.extra_ms_max) : 0
    return Math.ceil((isUsual ? 0 : random.range(min, max)) + extra_ms)
  },
})
