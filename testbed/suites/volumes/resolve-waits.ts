import { minutes, seconds } from "../../../core/instant.ts"
import { isWanted } from "../../../sim/chaos/cluster/checkers/tasks.ts"
import type { RunUntil } from "../../../sim/chaos/property/target.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { findHolders, noWrite, readLatest, type Write } from "./copies.ts"
import type { Operator } from "./operator.ts"

/**
 * Matches the command in a task's message. The operator pastes it, so this is the one thing that is read from a
 * message.
 */
const printedCommand = /'drydock volume use (?<empty>--empty )?(?<volume>\S+) (?<node>\S+)'/

/** What `docker service ps` shows for tasks that ask for `volume use`, by the volume's name. */
function readQuestions(world: World): ReadonlyMap<string, string> {
  const questions = new Map<string, string>()
  for (const task of world.bestStore()?.all("tasks") ?? []) {
    const { Err = "" } = task.Status
    const volume = printedCommand.exec(Err)?.groups?.volume
    if (volume !== undefined && isWanted(task)) questions.set(volume, Err)
  }
  return questions
}

/** Whether the managers call a volume missing although its host has all writes, or the operator gave no cause. */
function isFalseAlarm(world: World, { ledger, recoveries, hosts }: Operator, volume: string): boolean {
  const { Missing, Unconfirmed, Home = "" } = world.bestStore()?.get("volumes", volume) ?? {}
  const host = Missing && !Unconfirmed && world.bestStore()?.get("nodes", Home) ? world.host(Home) : undefined
  const protection = ledger.intent.protections.get(volume)
  if (host === undefined || protection === undefined || protection.required === noWrite) return false
  // The disk is older, and no node can know that nothing was written since its snapshot.
  if (hosts.isRestored(host, volume)) return false
  const hasCause = protection.isDeleted || protection.choices.size > 0 || recoveries > 0
  return !hasCause || ledger.copies.includes(readLatest(host, volume), protection.required)
}

/** A node whose copy has more of the service's writes than one that ends with `offered`. */
function findNewerCopy(world: World, { ledger }: Operator, volume: string, offered: Write): Host | undefined {
  const protection = ledger.intent.protections.get(volume)
  // The operator has chosen a copy on which no task has run yet, and so may have given up the latest writes.
  if (protection === undefined || protection.choices.size > 0) return undefined
  const shared = (latest: Write): Write => ledger.copies.lastShared(latest, protection.required)
  return findHolders(world, volume).find(
    (host) => host.nodeId !== "" && shared(readLatest(host, volume)) > shared(offered),
  )
}

/**
 * Runs the command that each waiting task prints, as an operator would in a settled cluster. It must name the newest
 * copy, and end the wait: a cluster that always waited would never lose a write. Returns what is wrong.
 */
export function resolveWaits(world: World, operator: Operator, runUntil: RunUntil): string | undefined {
  const decided = new Set<string>()
  for (;;) {
    const [question] = readQuestions(world)
    if (question === undefined) return undefined
    const [volume, message] = question
    if (decided.has(volume)) return `a task still waits after 'volume use': ${message}`
    if (isFalseAlarm(world, operator, volume)) return `a task waits although its data was not deleted: ${message}`
    decided.add(volume)

    const { node = "", empty } = printedCommand.exec(message)?.groups ?? {}
    const host = world.host(node)
    if (host === undefined) return `the advice names no host: ${message}`
    const newer = findNewerCopy(world, operator, volume, empty ? noWrite : readLatest(host, volume))
    if (newer) return `the advice passes over the newer copy on ${newer.name}: ${message}`
    operator.useCopy(volume, host, { node, empty: empty !== undefined })
    operator.followedAdvice++

    const deadline = world.now + minutes(1)
    do runUntil(() => false, seconds(10))
    while (readQuestions(world).has(volume) && world.now < deadline)
  }
}
