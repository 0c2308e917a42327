import * as Result from "effect/Result"
import type { Instant } from "../../../core/instant.ts"
import { complete } from "../../../core/work.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../nodes/node/backup/format.ts"
import { type Action, perform } from "../../../sim/actions/table.ts"
import type { Monitor } from "../../../sim/chaos/cluster/monitor.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { Host } from "../../../sim/world/host.ts"
import { Archives } from "./archives.ts"
import { readLatest } from "./copies.ts"
import { HostChanges } from "./host-changes.ts"
import { Ledger } from "./ledger.ts"
import type { CopyChoice } from "./protection.ts"

interface Backup {
  readonly base64: string
  readonly index: number
  readonly asOf: Instant
}

/** Performs the actions by which an operator gives up data or state, and records them in the ledger. */
export class Operator {
  readonly ledger: Ledger
  readonly hosts: HostChanges
  readonly archives: Archives
  followedAdvice = 0
  chosenCopies = 0
  recoveries = 0
  readonly #cluster: Cluster
  readonly #monitor: Monitor
  #backup: Backup | undefined

  constructor(cluster: Cluster, monitor: Monitor) {
    this.#cluster = cluster
    this.#monitor = monitor
    this.ledger = new Ledger(cluster.world)
    this.hosts = new HostChanges(cluster, this.ledger)
    this.archives = new Archives(cluster, this.ledger)
  }

  delete(action: Action): undefined {
    this.ledger.allowDeletion(() => perform(this.#cluster, action))
  }

  /** `drydock volume use`, with `--empty` if the host has no such volume, or with the `printed` arguments. */
  useCopy(name: string, host: Host, printed?: { readonly node: string; readonly empty: boolean }): undefined {
    const { world } = this.#cluster
    const leader = world.leader()
    if (leader === undefined || host.nodeId === "") return
    const empty = !host.engine.volumes().some(({ Name }) => Name === name)
    const choice: CopyChoice = { host: host.name, latest: readLatest(host, name), askedAt: world.now }
    const choices = this.ledger.intent.protections.get(name)?.choices
    choices?.add(choice)
    this.#cluster.apply(
      { type: "request", host: leader.name, request: { op: "volume.use", name, node: host.nodeId, empty, ...printed } },
      {
        answer: (answer) => {
          if (Result.isSuccess(answer)) {
            choice.acceptedAt = world.now
            this.chosenCopies++
          } else if (answer.failure.status < 500) choices?.delete(choice)
        },
      },
    )
  }

  backUp(): undefined {
    const store = this.#cluster.world.leader()?.manager?.store
    const made = complete(createBackup(store, 0))
    if (store === undefined || Result.isFailure(made)) return
    const { header, snapshot } = made.success
    const base64 = Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
    this.#backup = { base64, index: store.index, asOf: this.ledger.intent.commitTime(store.index) }
  }

  /** Removes the other managers, and runs `swarm init --force-new-cluster` on this one. */
  forceNewCluster(host: Host): undefined {
    const index = host.manager?.store.index
    if (index === undefined || !this.#loseOtherManagers(host)) return
    const { intent } = this.ledger
    intent.rewind(index, intent.commitTime(index))
    perform(this.#cluster, { do: "force-new-cluster", host: host.name })
    this.#awaitLeader(host)
  }

  /** Removes the other managers. This one then leaves the swarm, and restores the last backup. */
  restore(host: Host): undefined {
    const backup = this.#backup
    if (backup === undefined || !this.#loseOtherManagers(host)) return
    perform(this.#cluster, { do: "isolate", host: host.name })
    this.#cluster.leave(host.name, { force: true })
    this.ledger.intent.rewind(backup.index, backup.asOf)
    perform(this.#cluster, { do: "restore", host: host.name, backup: backup.base64 })
    this.#cluster.heal()
    this.#awaitLeader(host)
  }

  /** Waits until the host leads. A recovery that the next fault interrupted would leave no manager at all. */
  #awaitLeader(host: Host): void {
    this.#cluster.runUntil(
      () => {
        this.ledger.check()
        return host.node?.state === "active" && host.node.isLeader
      },
      { what: `the recovery of ${host.name}` },
    )
  }

  /** Removes the other managers with their disks. Returns false if the survivor is in no state to take over. */
  #loseOtherManagers(survivor: Host): boolean {
    const { conditions, isStopping, hasEngine, node } = survivor
    if (conditions.isFrozen || conditions.disk.full || isStopping || !hasEngine || node?.state !== "active")
      return false
    this.recoveries++
    // The cluster's usual checkers follow one log, which ends here.
    this.#monitor.stop()
    const others = this.#cluster.world.managers.filter((host) => host !== survivor)
    this.ledger.allowDeletion(() => {
      for (const { name } of others) this.#cluster.apply({ type: "remove", host: name })
    })
    return true
  }
}
