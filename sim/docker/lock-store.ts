import type { Instant, Millis } from "../../core/instant.ts"
import type { Socket } from "./kernel/socket.ts"

export const lockStoreNames = ["redis", "postgres"] as const

export type LockStoreName = (typeof lockStoreNames)[number]

/** What a server needs of a client's connection. Bytes are latin1. */
export type ClientSocket = Pick<Socket, "send" | "close">

/** The process in which a lock store runs. */
export interface LockStoreHost {
  now(): Instant
  after(delay_ms: Millis, act: () => void): void
  /** Reports that a client has asked for something that a real server might answer differently. */
  notSimulated(what: string): void
}

/** Accepts a connection, and returns the function that receives its data. "" is the end of the data. */
export type LockServer = (socket: ClientSocket) => (data: string) => void

/** A key of Redis, or a row or advisory lock of Postgres. */
export interface StoreEntry {
  readonly value: string
  /** Only for a key of Redis. It is infinite if the key has no expiry. */
  readonly expiresAt?: Instant
}

/** The data of a Redis or Postgres that runs without a container, and accepts any login. */
export interface LockStore {
  /** Starts a server on the data. Sessions and cached scripts of earlier ones are gone. */
  start(host: LockStoreHost): LockServer
  /** What the store holds, by names for people. `nameOf` names a connection's client. Reading changes nothing. */
  contents(nameOf: (socket: ClientSocket) => string | undefined): ReadonlyMap<string, StoreEntry>
  /** Describes the commands between two offsets in everything that a client has sent on a connection. */
  describeRequest(stream: string, from: number, to: number): string
}

/** Functions that each create an empty store. */
export type LockStores = Readonly<Record<LockStoreName, () => LockStore>>
