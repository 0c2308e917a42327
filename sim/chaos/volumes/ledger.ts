import { file, folder } from "../../../core/files/entry.ts"
import type { Node } from "../../../core/model/node.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { Host } from "../../cluster/host.ts"
import type { World } from "../../cluster/world.ts"
import { isAssignment } from "../cluster/checkers/tasks.ts"
import type { Checker, CommittedEntry, ObservedEngines } from "../cluster/observation.ts"

/** What a host must have under a volume's name. A write replaces the content with a number that no other write has. */
interface Held {
  content: string
  /** It was the source of a move and nothing has written to it since, so a move back may replace it. */
  isKept: boolean
  /** What a committed move is about to install. */
  next?: string | undefined
}

interface Account {
  /** The host on which alone tasks may write. */
  home: string | undefined
  /** The last write that was made at the home, or that the user chose to go on from. */
  last: string
  readonly held: Map<string, Held>
  /** How often a user has asked for another copy, which gives up writes. */
  uses: number
  /** Tasks that were assigned before such a change. They may write on where they are until they hear of it. */
  readonly stale: Set<string>
  readonly tasks: Set<string>
}

const contentOf = (host: Host, name: string): string => {
  const entry = host.engine.volumeFiles(name).entries.get("last")
  return entry?.type === "file" ? entry.data : ""
}

/**
 * Makes every running container write to its volumes, and checks that no confirmed write is lost. It takes nothing
 * from the cluster but the committed changes of homes.
 */
export class Ledger {
  writes = 0
  moves = 0
  failedAttempts = 0
  chosenCopies = 0
  world: World | undefined
  readonly #accounts = new Map<string, Account>()

  readonly checkers: ReadonlyArray<Checker> = [
    { name: "homes change only by a move", committed: (entry) => this.#followHomes(entry) },
    { name: "assigned at home", committed: (entry) => this.#checkAssignments(entry) },
    { name: "copies left alone", engines: () => this.#checkCopies() },
    { name: "no write lost", engines: (engines) => this.#write(engines) },
  ]

  /** A user asks to go on with another copy. */
  allowUse(name: string): void {
    this.#account(name).uses++
  }

  #account(name: string): Account {
    const known = this.#accounts.get(name)
    if (known) return known
    const account: Account = { home: undefined, last: "", held: new Map(), uses: 0, stale: new Set(), tasks: new Set() }
    this.#accounts.set(name, account)
    return account
  }

  #held(name: string, host: string): Held {
    const { held } = this.#account(name)
    const one = held.get(host) ?? { content: "", isKept: false }
    held.set(host, one)
    return one
  }

  #followHomes({ changes, after: store }: CommittedEntry): string | undefined {
    for (const { table, id: name, before, after } of changes) {
      if (table === "nodes" && before?.Description.Hostname === "" && after) this.#nameHome(store, after)
      if (table !== "volumes") continue
      if ((after?.Move?.Failures ?? 0) > (before?.Move?.Failures ?? 0)) this.failedAttempts++
      if (before?.Home === after?.Home) continue
      const account = this.#account(name)
      const from = account.home
      account.home = store.get("nodes", after?.Home ?? "")?.Description.Hostname
      const held = this.#held(name, account.home ?? "")
      if (after?.Move?.State === "installing") {
        this.moves++
        held.next = account.last
        this.#held(name, from ?? "").isKept = true
        continue
      }
      if (account.last !== "" && account.uses-- <= 0) return `volume ${name} left ${from} without a move`
      if (account.last !== "") this.chosenCopies++
      account.last = held.content
      held.isKept = false
      for (const task of account.tasks) account.stale.add(task)
    }
    return undefined
  }

  /** A user may make a node the home before it has registered, and so before its host is known. */
  #nameHome(store: ClusterStore, { ID, Description: { Hostname } }: Node): void {
    for (const { ID: name, Home } of store.find("volumes", "node", ID)) {
      const account = this.#account(name)
      if (Home !== ID || account.home !== "") continue
      account.home = Hostname
      account.last = this.#held(name, Hostname).content
    }
  }

  #checkAssignments({ changes, after: store }: CommittedEntry): string | undefined {
    for (const { after: task } of changes.filter(isAssignment)) {
      const { TaskTemplate } = store.get("services", task.ServiceID)?.Spec ?? {}
      for (const { Source = "" } of TaskTemplate?.ContainerSpec?.Mounts ?? []) {
        const name = Source.replace("{{.Task.Slot}}", String(task.Slot))
        const record = store.get("volumes", name)
        this.#account(name).tasks.add(task.ID)
        if (record?.Home !== task.NodeID) return `task ${task.ID} got a node that is not the home of volume ${name}`
        if (isSwitching(record)) return `task ${task.ID} got a node while volume ${name} is ${record?.Move?.State}`
      }
    }
    return undefined
  }

  /** Only tasks and committed moves change what bears a volume's name, and a move sets aside all but a kept copy. */
  #checkCopies(): string | undefined {
    for (const name of this.#accounts.keys()) {
      for (const host of this.world?.hosts ?? []) {
        const held = this.#held(name, host.name)
        const content = contentOf(host, name)
        if (content === held.content) continue
        if (content !== held.next) return `volume ${name} on ${host.name} has write "${content}", not "${held.content}"`
        const isSafe = host.engine.volumes().some(({ Name }) => contentOf(host, Name) === held.content)
        if (held.content !== "" && !held.isKept && !isSafe)
          return `a move has overwritten volume ${name} on ${host.name}, which was no kept copy`
        Object.assign(held, { content, isKept: false, next: undefined })
        // A user has chosen this copy while the move was still installing it.
        const account = this.#account(name)
        if (account.home === host.name) account.last = content
      }
    }
    return undefined
  }

  #write({ store }: ObservedEngines): string | undefined {
    for (const host of this.world?.hosts ?? []) {
      if (!host.hasEngine || host.conditions.isFrozen) continue
      for (const { State, Volumes, Request } of host.engine.containers()) {
        if (State.Status !== "running") continue
        const taskId = Request.labels["com.docker.swarm.task.id"] ?? ""
        for (const name of Volumes) {
          const wrong = this.#writeOnce(store, host, name, taskId)
          if (wrong) return `task ${taskId} runs on ${host.name} ${wrong}`
        }
      }
    }
    return undefined
  }

  #writeOnce(store: ClusterStore, host: Host, name: string, taskId: string): string | undefined {
    const account = this.#accounts.get(name)
    const volume = host.engine.volumes().find(({ Name }) => Name === name)
    if (account === undefined || volume === undefined) return undefined
    const isHome = account.home === host.name
    if (!account.stale.has(taskId)) {
      if (!isHome) return `although the home of volume ${name} is ${account.home}`
      const content = contentOf(host, name)
      if (content !== account.last) return `with write "${content}" in volume ${name}, not "${account.last}"`
      if (store.get("volumes", name)?.Move?.State === "installing") return `while volume ${name} is being installed`
    }
    const content = String(++this.writes)
    host.engine.putVolume(volume, folder({}, new Map([["last", file(content)]])))
    Object.assign(this.#held(name, host.name), { content, isKept: false })
    if (isHome) account.last = content
    return undefined
  }
}

const isSwitching = (record: VolumeRecord | undefined): boolean =>
  ["stopping", "finishing", "installing"].includes(record?.Move?.State ?? "")
