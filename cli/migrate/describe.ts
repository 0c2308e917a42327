import { listDifferences } from "../../client/migrate/differences.ts"
import type { Inventory } from "../../client/migrate/inventory.ts"
import { hasStandIn, type ServiceMove, type SwarmMigration } from "../../client/migrate/plan.ts"
import { slotHosts } from "../../client/migrate/slots.ts"
import { formatDuration } from "../../core/go/duration.ts"
import { defaultStopGracePeriod } from "../../core/model/defaults.ts"
import type { Simulated } from "../../rehearsal/migration.ts"
import { alignColumns } from "../format/tabwriter.ts"

/** Describes the plan, with its effect on each stack. */
export function describePlan(plan: SwarmMigration, inventory: Inventory, simulated: Simulated | undefined): string {
  const effect = (move: ServiceMove): string => {
    const service = inventory.services.find(({ ID }) => ID === move.id)
    if (move.isPeriodic) {
      const delay = formatDuration(BigInt(service?.Spec.TaskTemplate.RestartPolicy?.Delay ?? 0))
      return `a periodic job: RUNS ONCE when it moves, and then again after each restart delay of ${delay}`
    }
    if (move.order === "idle") return "has no running task, and is copied without one"
    if (move.order === "parked") return "has completed: copied, and kept from running until you deploy it again"
    if (hasStandIn(move))
      return "starts first; a temporary service serves its host ports until a rolling update moves them"
    if (move.order === "start-first") return "starts first"
    const grace_s = (service?.Spec.TaskTemplate.ContainerSpec?.StopGracePeriod ?? defaultStopGracePeriod) / 1e9
    const start_ms = simulated?.start_ms.get(move.name)
    const start =
      start_ms === undefined ? "" : ` (about ${Math.ceil(start_ms / 1_000)} s, plus its program's startup time)`
    return `DOWN while it stops (up to ${grace_s} s) and starts${start}: ${move.reason}`
  }

  const slots = ({ id, keepsSlots, pinsSlots }: ServiceMove): string => {
    const service = inventory.services.find(({ ID }) => ID === id)
    const hosts = (keepsSlots || pinsSlots) && service ? slotHosts(service, inventory) : undefined
    return hosts
      ? `. Each slot keeps its host: ${hosts.map((host, index) => `${index + 1} on ${host}`).join(", ")}`
      : ""
  }

  const groups = plan.groups.map(({ stacks, services }, index) => {
    const away = services.filter(({ order }) => order === "stop-first").map(({ name }) => name)
    const together = stacks.length > 1 ? " (together: they share networks or volumes)" : ""
    const felt = away.length === 0 ? "no outage" : `requests that need ${away.join(" or ")} fail for a while`
    return `${index + 1}. ${stacks.join(", ")}${together}: ${felt}\n${table(services.map((move) => [move.name, effect(move) + slots(move)]))}`
  })

  const { networks, secrets, configs } = inventory
  return [
    `Hosts\n${table(plan.hosts.map(({ name, role, address, engine }) => [name, role, address, engine ?? "you type there"]))}`,
    `New swarm\n${table([
      ["open between hosts", `TCP ${plan.port}, UDP ${plan.dataPathPort}`],
      ["address pool", plan.pool],
      [
        "copied",
        `networks: ${networks.filter(({ Ingress }) => !Ingress).length}, configs: ${configs.length}, secrets: ${secrets.length}, labels of nodes, settings of the swarm`,
      ],
    ])}`,
    ...groups,
    `Different afterwards\n${listDifferences(plan, inventory)
      .map((line) => ` - ${line}\n`)
      .join("")}`,
    ...(simulated?.refusals.length === 0
      ? [
          "In a simulation of these hosts, every service was accepted and every task was placed. It ran none of your programs, and has no plugins.\n",
        ]
      : []),
  ].join("\n")
}

const table = (rows: ReadonlyArray<ReadonlyArray<string>>): string =>
  alignColumns(rows.map((row) => `   ${row.join("\t")}\n`).join(""), { minWidth: 0, padding: 3 })
