import { type CallOutcome, Client } from "../machine/client.ts"
import { type AnyMachine, type CallArguments, checkMachine } from "../machine/definition.ts"
import { checkOptions, checkPositive } from "../machine/options.ts"
import { type Call, copyCall } from "../machine/perform.ts"
import { parseAnswer } from "../machine/protocol.ts"
import { type MemberId, none } from "../types.ts"
import { checkSecret, clientPath, type Members, parseMembers } from "./addresses.ts"
import { MachineError, NotAppliedError, OutcomeUnknownError } from "./errors.ts"
import { Link } from "./link.ts"

/** Options of `connect`. */
export interface ConnectOptions {
  /** All members, with the IDs that they have in `serve`. */
  readonly members: Members
  /** The members' `secret` or `clientSecret`. Required beyond loopback. */
  readonly secret?: string
  /** The authority that signed the members' certificates, in PEM. Default: those that Node trusts. */
  readonly ca?: string | Uint8Array
  /** The member to try first, such as the nearest. Default: the lowest ID. */
  readonly first?: MemberId
  /** The deadline of each call, retries included. Default: 10,000. */
  readonly timeout_ms?: number
}

/** Options of single calls. */
export interface CallOptions {
  /** The deadline of each call, retries included. Default: that of the connection. */
  readonly timeout_ms?: number
  /** Gives up before the deadline. It does not undo a command that was sent. */
  readonly signal?: AbortSignal
}

/**
 * A machine's commands and queries as async functions. They reject with `MachineError`, `NotAppliedError` or
 * `OutcomeUnknownError`, or with a TypeError for an argument that JSON cannot hold. Calls that overlap may be applied
 * in any order.
 */
export type MachineCalls<M extends AnyMachine> = {
  readonly [Name in keyof M["commands"]]: (
    ...args: CallArguments<M["commands"][Name]>
  ) => Promise<ReturnType<M["commands"][Name]>[1]>
} & {
  readonly [Name in keyof M["queries"]]: (
    ...args: CallArguments<M["queries"][Name]>
  ) => Promise<ReturnType<M["queries"][Name]>>
}

/** A client of a machine's group. */
export interface Connection<M extends AnyMachine> {
  /** The commands and queries: `await connection.call.add(1)`. */
  readonly call: MachineCalls<M>
  /** The same calls with another deadline or a signal: `await connection.with({ timeout_ms: 500 }).add(1)`. */
  with(options: CallOptions): MachineCalls<M>
  /** Gives up all open calls and closes the sockets, which otherwise keep the process running. */
  close(): void
}

/** The longest delay that Node's timers support. */
const timeout_ms_max = 2 ** 31 - 1

/**
 * Creates a client, which connects at its first call. It finds the leader and retries until the deadline; however
 * often it retries, a command is applied at most once.
 *
 * @example
 * const connection = connect(counter, { members: { 1: "ws://127.0.0.1:7101" } })
 * const count = await connection.call.add(1)
 */
export function connect<M extends AnyMachine>(machine: M, options: ConnectOptions): Connection<M> {
  checkMachine("connect", machine)
  checkOptions("connect", options, ["members", "secret", "ca", "first", "timeout_ms"])
  checkSecret("secret", options.secret)
  const urls = parseMembers(options.members, options.secret)
  const { secret, ca, first = Math.min(...urls.keys()) } = options
  if (!urls.has(first)) throw new TypeError(`first must be the ID of one of the members, not ${first}`)

  const links = new Map<MemberId, Link>()
  const client: Client = new Client(machine, [...urls.keys()], first, {
    send(to, request) {
      const dropped = (): void => client.receive({ id: request.id, type: "refused", leader: none })
      links.get(to)?.send(JSON.stringify(request), dropped)
    },
    after(delay_ms, act) {
      const timer = setTimeout(act, delay_ms)
      return () => clearTimeout(timer)
    },
  })
  const receive = (text: string): void => {
    const answer = parseAnswer(text)
    if (answer) client.receive(answer)
  }
  for (const [id, url] of urls) links.set(id, new Link({ url: new URL(clientPath(id), url), secret, ca, receive }))
  let isClosed = false

  function start(call: Call, timeout_ms: number, signal: AbortSignal | undefined): Promise<CallOutcome> {
    if (isClosed) return Promise.resolve({ type: "not applied", reason: "the connection is closed" })
    if (signal?.aborted) return Promise.resolve({ type: "not applied", reason: "the call was aborted" })
    return new Promise((resolve) => {
      const abort = (): void => giveUp("the call was aborted")
      const giveUp = client.call(call, timeout_ms, (outcome) => {
        signal?.removeEventListener("abort", abort)
        resolve(outcome)
      })
      signal?.addEventListener("abort", abort)
    })
  }

  function unwrap(name: string, outcome: CallOutcome): unknown {
    if (outcome.type === "result") {
      if (outcome.result.ok) return outcome.result.value
      throw new MachineError(outcome.result.message)
    }
    const problems = [...links].flatMap(([id, { problem }]) => (problem ? [`member ${id}: ${problem}`] : []))
    const why = [outcome.reason, ...problems].join("; ")
    if (outcome.type === "unknown") throw new OutcomeUnknownError(`the outcome of ${name} is unknown: ${why}`)
    throw new NotAppliedError(`${name} was not applied: ${why}`)
  }

  function callsWith(callOptions: CallOptions): MachineCalls<M> {
    checkOptions("with", callOptions, ["timeout_ms", "signal"])
    const { timeout_ms = options.timeout_ms ?? 10_000, signal } = callOptions
    checkPositive("timeout_ms", timeout_ms, timeout_ms_max)
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw new TypeError("signal must be an AbortSignal")
    const caller =
      (name: string) =>
      async (...args: ReadonlyArray<unknown>): Promise<unknown> =>
        unwrap(name, await start(copyCall([name, ...args]), timeout_ms, signal))
    const names = [...Object.keys(machine.commands), ...Object.keys(machine.queries)]
    const calls: object = Object.fromEntries(names.map((name) => [name, caller(name)]))
    return calls as MachineCalls<M>
  }

  return {
    call: callsWith({}),
    with: callsWith,
    close() {
      isClosed = true
      client.giveUpAll("the connection was closed")
      for (const link of links.values()) link.close()
    },
  }
}
