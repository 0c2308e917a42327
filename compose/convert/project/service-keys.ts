import type { Need } from "../../../core/model/labels/values/needs.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Service } from "../../spec/types.ts"
import { Candidates, type DroppedKey, type StackTarget } from "./target.ts"

/** The warnings and notes about a project's keys that are collected for the user. */
export interface Remarks {
  readonly dropped: Array<DroppedKey>
  /** Sentences about keys that are kept, but may not do what the user expects. */
  readonly notes: Array<string>
}

export interface KeyRequest {
  readonly needs: ReadonlyArray<Need>
  /** Whether the deployed service has the key. */
  readonly isInEffect: boolean
  /** How many nodes must meet the needs, 1 by default. */
  readonly nodes?: number
  readonly isRestriction?: boolean
}

/** Decides which keys of one service the cluster can honour. */
export class ServiceKeys {
  /** The service's name in the file. */
  readonly name: string
  readonly service: Service
  readonly candidates: Candidates
  readonly deployed: ServiceSpec | undefined
  readonly #remarks: Remarks

  constructor(name: string, service: Service, spec: ServiceSpec, target: StackTarget | undefined, remarks: Remarks) {
    this.name = name
    this.service = service
    this.candidates = new Candidates(target, spec)
    this.deployed = target?.deployed(spec.Name)
    this.#remarks = remarks
  }

  /**
   * Decides whether a key is kept, and records a remark if not. A key that no node can honour is dropped, so that the
   * stack deploys as it does on Docker's swarm, or refused if it restricts. But a deployed service keeps a key that it
   * already has, and its new tasks wait for a node.
   */
  keeps(key: string, { needs, isInEffect, nodes, isRestriction = false }: KeyRequest): boolean {
    const reason = this.candidates.require(needs, nodes)
    if (reason === undefined) return true
    const waits = isInEffect && !(isRestriction && this.candidates.ignoresContainerKeys)
    if (waits) this.note(`keeps ${key} because it has it now, although ${reason}`)
    else if (isRestriction) this.refuse(key, reason)
    else this.#remarks.dropped.push({ service: this.name, key, reason, needs })
    return waits
  }

  /** Refuses a key that restricts the service, and that cannot be honoured. */
  refuse(key: string, reason: string): void {
    this.#remarks.dropped.push({ service: this.name, key, reason, isRestriction: true })
  }

  drop(key: string, reason: string): void {
    this.#remarks.dropped.push({ service: this.name, key, reason })
  }

  /** Adds a note for the user. `text` is worded to follow the service's name. */
  note(text: string): void {
    this.#remarks.notes.push(`${this.name} ${text}`)
  }
}
