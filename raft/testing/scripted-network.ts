import type { Message } from "../message.ts"
import type { MemberId } from "../types.ts"
import { showMessage } from "./show.ts"

/** A message in flight. */
export interface InFlightMessage {
  readonly from: MemberId
  readonly to: MemberId
  readonly message: Message
}

/** A one-way link. Undefined: any member. */
export interface Link {
  readonly from: MemberId | undefined
  readonly to: MemberId | undefined
}

/** Selects messages on a link. */
export interface MessageSelector {
  readonly link: Link
  readonly type: Message["type"] | undefined
  /** 1 is the first message, -1 the last one; undefined: all. */
  readonly position: number | undefined
}

const onLink = ({ from, to }: Link, message: { readonly from: MemberId; readonly to: MemberId }): boolean =>
  (from ?? message.from) === message.from && (to ?? message.to) === message.to

/**
 * Formats a message with its sender and receiver. The arrow says whether it arrives (`->`), is sent (`~>`) or is lost
 * (`-x`).
 */
export const showInFlight = ({ from, to, message }: InFlightMessage, arrow: "->" | "~>" | "-x"): string =>
  `${from} ${arrow} ${to} ${showMessage(message)}`

/** Messages in flight, in the order in which they were sent, and links that are cut. */
export class ScriptedNetwork {
  #messages: InFlightMessage[] = []
  #cuts: Link[] = []

  get messages(): ReadonlyArray<InFlightMessage> {
    return this.#messages
  }

  send(message: InFlightMessage): void {
    this.#messages.push(message)
  }

  /** Cuts a link. Messages in flight still arrive. */
  cut(link: Link): void {
    this.#cuts.push(link)
  }

  heal(): void {
    this.#cuts = []
  }

  isCut(message: InFlightMessage | Pick<InFlightMessage, "from" | "to">): boolean {
    return this.#cuts.some((link) => onLink(link, message))
  }

  find({ link, type, position }: MessageSelector): ReadonlyArray<InFlightMessage> {
    const all = this.#messages.filter(
      (message) => onLink(link, message) && (type ?? message.message.type) === message.message.type,
    )
    if (position === undefined) return all
    const one = all.at(position > 0 ? position - 1 : position)
    return one === undefined ? [] : [one]
  }

  take(messages: ReadonlyArray<InFlightMessage>): void {
    this.#messages = this.#messages.filter((message) => !messages.includes(message))
  }

  /** Adds copies of these messages after all others. */
  duplicate(messages: ReadonlyArray<InFlightMessage>): void {
    for (const message of messages) this.#messages.push({ ...message })
  }
}
