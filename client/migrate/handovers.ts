import type { PortHandover } from "../../nodes/network/ingress/handover.ts"
import type { SwarmContext } from "./context.ts"
import type { ServiceMove } from "./plan.ts"
import { waitFor } from "./run-steps.ts"

/**
 * Who gets new connections to the ports of services that move.
 *
 * - `old`: the old tasks.
 * - `lent`: the new tasks or their stand-ins, while the engine may still open the ports.
 * - `taken`: as with `lent`, and the daemon opens each port that the engine closes.
 * - `new`: the new tasks themselves.
 */
export type PortPhase = "old" | "lent" | "taken" | "new"

const handoversOf = (moves: ReadonlyArray<ServiceMove>, host: string, phase: PortPhase): ReadonlyArray<PortHandover> =>
  moves.flatMap(({ ports, order, hosts }) =>
    ports.flatMap(({ protocol, port, standIn }): ReadonlyArray<PortHandover> => {
      if (standIn !== undefined) {
        const isLed = hosts.includes(host) && (phase === "lent" || phase === "taken")
        // The stand-in's own port stays closed, because the user has not published it.
        return [{ protocol, port: standIn }, ...(isLed ? [{ protocol, port, to: standIn }] : [])]
      }
      if (phase === "old" && order === "start-first") return [{ protocol, port }]
      return [{ protocol, port, to: port, listen: phase === "taken" || phase === "new" }]
    }),
  )

/** Sends the handovers of ports to the daemons, host by host. With no moves, the ports become ordinary ones again. */
export async function handOver(
  context: SwarmContext,
  moves: ReadonlyArray<ServiceMove>,
  phase: PortPhase,
): Promise<void> {
  for (const { name, daemon } of context.plan.hosts) {
    if (daemon === undefined) continue
    const body = handoversOf(moves, name, phase)
    await waitFor(context, () =>
      context
        .connect(daemon)
        .put("/drydock/handovers", { body })
        .then(() => undefined),
    )
  }
}
