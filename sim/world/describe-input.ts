import { formatDuration } from "../../core/go/duration.ts"
import type { Millis } from "../../core/instant.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { EventFacts } from "../../nodes/protocol/status.ts"
import type { EngineFault } from "../docker/engine/fault.ts"
import { describeMessageFault } from "../network/message-faults.ts"
import type { Disturbance, Input } from "./input.ts"
import type { World } from "./world.ts"

const duration = (span_ms: Millis): string => formatDuration(BigInt(Math.round(span_ms * 1e6)))

/** A fault of a host or of the network, in a few words. */
export function describeDisturbance(input: Disturbance): string {
  switch (input.type) {
    case "create":
      return `${input.host} added`
    case "remove":
      return `${input.host} removed`
    case "crash":
      return `${input.host} crashed`
    case "stop":
      return `${input.host} stopped`
    case "shut-down":
      return `${input.host} shut down`
    case "start":
      return `${input.host} started`
    case "isolate":
      return `${input.host} cut off`
    case "freeze":
      return input.isKilled ? `daemon of ${input.host} killed` : `${input.host} frozen`
    case "skip":
      return `${duration(input.span_ms)} skipped`
    case "thaw":
      return `${input.host} thawed`
    case "clock":
      return `clock of ${input.host} set ${input.step_ms < 0 ? "back" : "forward"} by ${duration(Math.abs(input.step_ms))}`
    case "cpu":
      return `CPU of ${input.host}: ${input.work_us === 0 ? "work takes no time" : `a unit of work takes ${input.work_us} us`}`
    case "disk": {
      const slow = input.fsync_ms !== undefined && `slow (${duration(input.fsync_ms)} for each fsync)`
      const faults = [slow, input.full && "full", input.torn && "tears writes in a crash"].filter(Boolean)
      return `disk of ${input.host}: ${faults.join(", ") || "good"}`
    }
    case "cut":
      return `${describeLink(input)} cut`
    case "link": {
      const latency = input.latency_ms !== undefined && `latency ${duration(input.latency_ms)}`
      const loss = input.loss !== undefined && `${Math.round(input.loss * 100)} % loss`
      const bandwidth = input.bandwidth !== undefined && `${input.bandwidth / 1e6} Mbit/s`
      return `${describeLink(input)}: ${[latency, loss, bandwidth].filter(Boolean).join(", ")}`
    }
    case "heal-link":
      return `${describeLink(input)} healed`
    case "conditions": {
      const { type: _, ...faults } = input
      return Object.values(faults).some(Boolean) ? "network unreliable" : "network reliable"
    }
    case "transfer-leadership":
      return `${input.host} hands over leadership`
    case "rejoin":
      return `${input.host} no longer cut off`
    case "messages":
      return describeMessageFault(input)
    case "heal":
      return "network healed"
  }
}

export function factsOfDisturbance(input: Disturbance): EventFacts {
  switch (input.type) {
    case "shut-down":
      return factsOfDisturbance({ type: "stop", host: input.host })
    case "crash":
    case "stop":
    case "remove":
    case "isolate":
      return { name: input.host, fault: input.type }
    case "cut":
      return { fault: input.type }
    default:
      return {}
  }
}

const describeLink = ({
  a,
  b,
  oneWay,
}: {
  readonly a: string
  readonly b: string
  readonly oneWay?: boolean
}): string => (oneWay ? `link from ${a} to ${b}` : `link between ${a} and ${b}`)

/**
 * What an input changes, in a few words. Undefined for reads and for inputs that a log leaves out, such as uploads,
 * connections to ports, and engine requests other than faults. Given the world as it is before the input, it names the
 * service of a container.
 */
export function describeInput(input: Input, world?: World): string | undefined {
  switch (input.type) {
    case "request":
      return describeRequest(input.request)
    case "init":
    case "join":
    case "restore":
    case "leave":
    case "unlock":
    case "update":
      return `swarm ${input.type} on ${input.host}`
    case "engine": {
      if (input.request.op !== "fault") return undefined
      const { fault } = input.request
      const container =
        "containerId" in fault ? world?.host(input.host)?.engine.container(fault.containerId) : undefined
      const service = container?.Request.labels["com.docker.swarm.service.name"]
      return `${describeFault(fault, service ? `a container of ${service}` : "a container")} on ${input.host}`
    }
    case "port-traffic":
      return `traffic to port ${input.port} starts`
    case "port-connect":
    case "port-send":
    case "port-request":
    case "port-close":
    case "logs":
    case "logs-taken":
    case "logs-stop":
    case "attach":
    case "ignored-names":
    case "download":
    case "upload":
    case "upload-status":
      return undefined
    default:
      return describeDisturbance(input)
  }
}

function describeRequest(request: ControlRequest): string | undefined {
  if (request.op === "stack.deploy" && !request.preview) return `stack deploy ${request.stack.Name}`
  if (request.op === "stack.rollback" && !request.preview) return `stack rollback ${request.name}`
  if (!/\.(create|update|remove)$/.test(request.op)) return undefined
  const named = "spec" in request && "Name" in request.spec ? request.spec.Name : undefined
  const availability = request.op === "node.update" ? ` (${request.spec.Role}, ${request.spec.Availability})` : ""
  return `${request.op.replace(".", " ")} ${named || ("name" in request ? request.name : "")}${availability}`
}

function describeFault(fault: EngineFault, container: string): string {
  switch (fault.kind) {
    case "exit":
      return `${container} exits with ${fault.exitCode}`
    case "out-of-memory":
      return `${container} runs out of memory`
    case "hang":
      return `${container} hangs`
    case "resume":
      return `${container} works again`
    case "fail-none":
      return "the pending failures are cancelled"
    case "health":
      return `${container} becomes ${fault.health}`
    case "fail-next":
      return `the next ${fault.op} fails`
    case "slow":
      return fault.factor === 1 ? "the engine has its usual speed" : `the engine is ${fault.factor} times slower`
    case "down":
      return fault.runs ? "the engine hangs" : "the engine stops"
    case "up":
      return "the engine runs"
    case "registry":
      return `registries are ${fault.reachable ? (fault.condition ?? "reachable") : "unreachable"}`
  }
}

/** Replaces the IDs of nodes by the names of their hosts. */
export const withHostNames = (world: World, words: string): string =>
  words.replace(/\b[0-9a-z]{25}\b/g, (id) => world.host(id)?.name ?? id)
