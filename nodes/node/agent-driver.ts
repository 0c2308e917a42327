import { clockChanges } from "../../core/clock.ts"
import { StateMachineDriver } from "../../core/driver.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import { Agent, type AgentInput, type AgentOutput } from "../agent/agent.ts"
import type { EngineEvent } from "../engine/engine.ts"
import { dataPathAddrLabel } from "../network/record.ts"
import type { Identity } from "./identity.ts"
import type { Platform } from "./platform.ts"

export type AgentDriver = StateMachineDriver<AgentInput, AgentOutput, Agent>

/** The outputs of an agent that its node has to handle. */
export type AgentEvent = Exclude<AgentOutput, { readonly type: "send" | "command" | "know" | "volume" }>

/**
 * Numbers the commands to the engine across several agents that run one after the other. Each agent counts from 1, and
 * the reply to an earlier agent's command must not reach a later agent.
 */
export class EngineCommands {
  readonly #platform: Pick<Platform, "engine">
  #last = 0
  /** The highest command number that earlier agents used. */
  #earlier = 0

  constructor(platform: Pick<Platform, "engine">) {
    this.#platform = platform
  }

  /** Continues the numbering for a new agent. Call this when that agent starts. */
  restart(): void {
    this.#earlier = this.#last
  }

  execute({ number, command }: Extract<AgentOutput, { readonly type: "command" }>): void {
    this.#last = this.#earlier + number
    // Pausing a log, or stopping it or a pull, refers to an earlier command by its number.
    const renumbered = "command" in command ? { ...command, command: this.#earlier + command.command } : command
    this.#platform.engine(this.#last, renumbered)
  }

  /** The event with the agent's own number; undefined when an earlier agent gave the command. */
  received(event: EngineEvent): EngineEvent | undefined {
    if (!("command" in event) || this.#earlier === 0) return event
    return event.command > this.#earlier ? { ...event, command: event.command - this.#earlier } : undefined
  }
}

/** Starts a node's agent and executes its outputs on the node's platform. */
export function startAgent(
  platform: Platform,
  identity: Identity,
  commands: EngineCommands,
  onEvent: (event: AgentEvent) => void,
): AgentDriver {
  const { links } = platform
  commands.restart()
  const agent = new Agent({
    nodeId: identity.nodeId,
    addr: identity.addr,
    managerAddr: identity.advertiseAddr,
    description: describeNode(platform, identity),
    managers: identity.managers,
    random: platform.random.fork("agent"),
    now: platform.now(),
    policy: platform.policy,
    handlesVolumes: true,
    confirmsNetworks: platform.networksApplied !== undefined,
  })
  const execute = (output: AgentOutput): void => {
    platform.observeAgent?.(output)
    if (output.type === "networks") platform.networksApplied?.(() => driver.input({ type: "applied" }))
    if (output.type === "send") links.send(output.to, { kind: "agent", message: output.message })
    else if (output.type === "command") commands.execute(output)
    else if (output.type === "volume")
      platform.volumes(output.command, (event) => driver.input({ type: "volume", event }))
    else if (output.type === "know") links.know(output.nodeId, output.addr)
    else onEvent(output)
  }
  const setAlarm = platform.alarm(() => driver.wake())
  const observe = platform.trace?.agent
  const driver: AgentDriver = new StateMachineDriver(agent, {
    now: platform.now,
    execute,
    setAlarm,
    ...(platform.clock && { urgent: clockChanges(platform.clock) }),
    ...(observe && { observe }),
  })
  return driver
}

/** The host as its engine describes it, with its certificate. */
export function describeNode(platform: Platform, { certificate, dataPathAddr }: Identity): NodeDescription {
  const described = { ...platform.describe(), TLSInfo: certificate.tls }
  if (dataPathAddr === undefined) return described
  const Labels = { [dataPathAddrLabel]: dataPathAddr, ...described.Engine.Labels }
  return { ...described, Engine: { ...described.Engine, Labels } }
}
