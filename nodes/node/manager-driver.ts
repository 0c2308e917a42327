import { clockChanges } from "../../core/clock.ts"
import { StateMachineDriver } from "../../core/driver.ts"
import type { MemberId, PersistentState } from "../../raft/index.ts"
import type { ManagerInput, ManagerOutput } from "../manager/io.ts"
import { Manager } from "../manager/manager.ts"
import type { ControlClient } from "./control-client.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"

export type ManagerDriver = StateMachineDriver<ManagerInput, ManagerOutput, Manager>

/** The manager's events that concern its node. `saved`: its Raft member has state on disk. */
export type ManagerEvent =
  | Extract<ManagerOutput, { readonly type: "applied" | "role" | "voter" | "removed" | "removal-claimed" }>
  | { readonly type: "saved" }

/** Starts a node's manager from its stored state, and executes its outputs on the node's platform. */
export function startManager(
  platform: Platform,
  identity: Identity & { readonly raftId: MemberId },
  stored: PersistentState,
  client: ControlClient,
  onEvent: (event: ManagerEvent) => void,
): ManagerDriver {
  const { links, member } = platform
  const manager = new Manager({
    nodeId: identity.nodeId,
    raftId: identity.raftId,
    addr: identity.advertiseAddr,
    founding: identity.founding,
    recoveredAt: identity.recoveredAt,
    remotes: identity.managers.filter(({ nodeId }) => nodeId !== identity.nodeId),
    random: platform.random.fork("manager"),
    now: platform.now(),
    stored,
    limits: platform.raftLimits,
    timing: platform.raftTiming,
    preVote: platform.policy?.usesPreVote,
    commitDelay_ms: platform.commitDelay_ms,
    electionTimeout_ms: platform.electionTimeout_ms,
    logAssertion: platform.logAssertion,
    observeRaft: member.observeRaft,
    decode: member.decode,
    encode: member.encode,
    prepares: member.prepare !== undefined,
  })
  platform.observeManagerStart?.(manager.status())
  const execute = (output: ManagerOutput): void => {
    platform.observeManager?.(output)
    switch (output.type) {
      case "save": {
        const { ticket } = output
        member.save(output, (durable) => {
          driver.input({ type: durable ? "saved" : "save-failed", ticket })
          if (durable) onEvent({ type: "saved" })
        })
        break
      }
      case "prepare": {
        const { index, data } = output
        member.prepare?.(data, () => driver.input({ type: "prepared", index }))
        break
      }
      case "send":
        links.send(output.to, output.envelope)
        break
      case "encode-ahead":
        links.encodeAhead?.(output.records)
        break
      case "peer-address":
        links.know(output.nodeId, output.addr)
        break
      case "reply":
        client.replied(output.number, output.answer)
        break
      case "logs":
        client.logged(output.number, output.chunk)
        break
      case "applied":
        member.note?.(output.index, output.changes)
        onEvent(output)
        break
      default:
        onEvent(output)
    }
  }
  const setAlarm = platform.alarm(() => driver.wake())
  const { charge, trace } = platform
  let isStarting = true
  const observe: NonNullable<Platform["trace"]>["manager"] = (now, input, outputs) => {
    // The first wake replays the log. That is part of starting, before anybody relies on this manager.
    if (!isStarting) charge?.(manager.lastStepWork)
    if (input.type === "wake") isStarting = false
    trace?.manager(now, input, outputs)
  }
  const driver: ManagerDriver = new StateMachineDriver(manager, {
    now: platform.now,
    execute,
    setAlarm,
    ...(platform.clock && { urgent: clockChanges(platform.clock) }),
    observe,
  })
  client.connect(driver)
  return driver
}
