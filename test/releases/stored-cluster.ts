import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { brotliDecompressSync } from "node:zlib"
import * as Result from "effect/Result"
import { extract } from "tar-stream"
import { onTestFinished } from "vitest"
import type { Answer } from "../../core/errors.ts"
import { Random } from "../../core/random.ts"
import { TimerQueue } from "../../core/timer-queue.ts"
import { credentialsOf } from "../../nodes/daemon/platform/credentials.ts"
import { IdentityFile } from "../../nodes/daemon/platform/identity-file.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { ManagerInput } from "../../nodes/manager/io.ts"
import { Manager } from "../../nodes/manager/manager.ts"
import { ManagerStorage } from "../../nodes/manager/storage/manager-storage.ts"
import type { Identity } from "../../nodes/node/identity.ts"
import { sealingWith } from "../../nodes/transport/autolock/sealing.ts"
import { keptFile } from "./kept-file.ts"

/** Unpacks the data folders that nodes of a release have left. */
export async function unpack(release: string, folder: string, name = "cluster"): Promise<void> {
  const archive = extract()
  archive.end(brotliDecompressSync(readFileSync(keptFile(release, `${name}.tar.br`))))
  for await (const entry of archive) {
    const chunks: Array<Uint8Array> = []
    for await (const chunk of entry) chunks.push(chunk)
    if (entry.header.type !== "file") continue
    const path = join(folder, entry.header.name)
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    writeFileSync(path, Buffer.concat(chunks), { mode: 0o600 })
  }
}

/** A folder with the unpacked archive, which is removed after the test. */
export async function unpacked(release: string, name: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "drydock-release-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  await unpack(release, folder, name)
  return folder
}

export function identityIn(folder: string): Identity {
  const stored = new IdentityFile(join(folder, "node.json"), fail).load()
  if (stored.state !== "open") throw new Error(`${folder}: ${stored.state}`)
  return stored.identity
}

export const fail = (error: unknown): never => {
  throw error
}

interface Member {
  readonly identity: Identity
  readonly storage: ManagerStorage
  readonly manager: Manager
}

/** Managers that go on from their databases, in place, with links in memory and on a clock of their own. */
export class StoredManagers {
  readonly #members = new Map<string, Member>()
  readonly #inputs = new TimerQueue<{ readonly to: string; readonly input: ManagerInput }>()
  readonly #answers = new Map<number, Answer<unknown>>()
  #now: number
  #requests = 0

  constructor(folders: ReadonlyArray<string>, now: number) {
    this.#now = now
    for (const folder of folders) {
      const identity = identityIn(folder)
      const { nodeId, raftId = 0, advertiseAddr: addr, founding } = identity
      const dataKey = credentialsOf(identity)?.dataKey ?? fail(new Error("no key"))
      const storage = new ManagerStorage(join(folder, "manager.db"), { sealing: sealingWith(dataKey) })
      const random = new Random(nodeId)
      const manager = new Manager({ nodeId, raftId, addr, founding, random, now, stored: storage.load() })
      this.#members.set(nodeId, { identity, storage, manager })
    }
  }

  get managers(): ReadonlyArray<Manager> {
    return [...this.#members.values()].map(({ manager }) => manager)
  }

  /** The result of a request to the manager that leads. */
  ask(request: ControlRequest): unknown {
    const number = ++this.#requests
    const leads = () => [...this.#members.values()].find(({ manager }) => manager.softState.role === "leader")
    this.#runUntil(() => leads() !== undefined)
    const leader = leads()
    if (leader) this.#step(leader, { type: "request", number, request })
    this.#runUntil(() => this.#answers.has(number))
    const answer = this.#answers.get(number) ?? fail(new Error("no answer"))
    return Result.isSuccess(answer) ? answer.success : fail(new Error(answer.failure.message))
  }

  /** Lets a few heartbeats pass, so that all have what is committed. */
  settle(span_ms = 2_000): void {
    const end = this.#now + span_ms
    this.#runUntil(() => this.#now >= end)
  }

  close(): void {
    for (const { storage } of this.#members.values()) storage.close()
  }

  /** Ends after an hour of the managers' time. */
  #runUntil(isSo: () => boolean): void {
    const end = this.#now + 3_600_000
    while (!isSo()) {
      const members = [...this.#members.values()]
      const wakes = members.map(({ manager }) => manager.nextWake() ?? Number.POSITIVE_INFINITY)
      this.#now = Math.max(this.#now, Math.min(...wakes, this.#inputs.next() ?? Number.POSITIVE_INFINITY))
      if (this.#now > end) throw new Error("the managers do not get there")
      const due = this.#inputs.take(this.#now)
      const receiver = due && this.#members.get(due.item.to)
      if (due && receiver) this.#step(receiver, due.item.input)
      for (const member of due ? [] : members) {
        if ((member.manager.nextWake() ?? end) <= this.#now) this.#step(member, { type: "wake" })
      }
    }
  }

  #step(member: Member, input: ManagerInput | { readonly type: "wake" }): void {
    const { identity, manager, storage } = member
    const from = { id: identity.nodeId, role: "manager" as const }
    for (const output of manager.step(this.#now, input)) {
      if (output.type === "save") {
        storage.save([output])
        this.#inputs.add(this.#now, { to: from.id, input: { type: "saved", ticket: output.ticket } })
      } else if (output.type === "applied") storage.note(output.index, output.changes)
      else if (output.type === "reply") this.#answers.set(output.number, output.answer)
      else if (output.type === "send") {
        const message = { type: "message" as const, from, envelope: output.envelope }
        this.#inputs.add(this.#now + 1, { to: output.to, input: message })
      }
    }
  }
}
