import { batchesOf, jsonBytes } from "../../core/batches.ts"
import { limits } from "../../core/limits.ts"
import { volumeText_max } from "../../core/model/data/kept-volumes.ts"
import type { PortConfig } from "../../core/model/endpoint.ts"
import type { NodeDescription } from "../../core/model/node.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import { shortened, shownLine } from "../../core/shown-text.ts"
import { type AgentMessage, type AttachmentRequest, undescribed } from "../protocol/dispatcher.ts"
import { refusalOf } from "../transport/codec/refusal.ts"
import { oneLine } from "./engine-availability.ts"

/*
 * How an agent handles reports that a manager on another host would refuse. It cuts only what is merely displayed. Any
 * other such report is left out, with a notice, so that it does not block later ones.
 */

export const refusalOfMessage = (message: AgentMessage): string | undefined => refusalOf({ kind: "agent", message })

/** The status with its displayed parts cut to what managers accept. */
export function displayable(status: TaskStatus): TaskStatus {
  const { PortStatus, Volumes } = status
  const cut = {
    ...status,
    ...(PortStatus?.Ports && { PortStatus: { Ports: PortStatus.Ports.slice(0, limits.reportedPorts).map(shownPort) } }),
    Volumes: Volumes?.map((volume) => ({
      ...volume,
      SetAside: volume.SetAside && shortened(volume.SetAside, volumeText_max),
    })),
  }
  const wellFormed = (_: string, value: unknown): unknown =>
    typeof value === "string" ? value.replace(/\p{Cs}/gu, "\ufffd") : value
  return JSON.parse(JSON.stringify(cut, wellFormed))
}

const shownPort = (port: PortConfig): PortConfig =>
  port.Name ? { ...port, Name: shortened(shownLine(port.Name), 100) } : port

/** Why a container cannot be attached to a network, for its user. */
export function attachmentRefusal(request: AttachmentRequest): string | undefined {
  const { names, laterNames = 0, address, network } = request
  const isRefused = (part: Partial<AttachmentRequest>): boolean => {
    const put = [{ id: "0".repeat(25), network: "", names: [], ...part }]
    return refusalOfMessage({ type: "attachments", session: "", batch: 0, put, drop: [] }) !== undefined
  }
  const count = names.length + laterNames
  if (count > limits.namesPerAttachment)
    return `a container can have ${limits.namesPerAttachment} names on an overlay network, but its name, short ID, host name and aliases are ${count}`
  if (address !== undefined && isRefused({ address }))
    return `invalid IPv4 address: ${shownLine(shortened(address, 64))}`
  return isRefused({ names, network }) ? "a name has more than 256 characters, or a control character" : undefined
}

/** Why a host with this description cannot register with another one. */
export function descriptionRefusal(description: NodeDescription): string | undefined {
  const refusal = refusalOfMessage({ type: "register", attempt: "", addr: "", description })
  return refusal && `${undescribed}: ${refusal}`
}

/**
 * Turns a heartbeat or volume report that a manager would refuse into messages that it accepts. Any other message is
 * returned as it is. `leftOut` is called with the reason for each part that is not sent.
 */
export function sendable(message: AgentMessage, leftOut: (reason: string) => void): ReadonlyArray<AgentMessage> {
  if (message.type !== "volumes" && message.type !== "heartbeat") return [message]
  if (refusalOfMessage(message) === undefined) return [message]
  const accepts = (subject: string, part: AgentMessage): boolean => {
    const refusal = refusalOfMessage(part)
    if (refusal !== undefined) leftOut(`${shortened(subject, 80)}: ${refusal}`)
    return refusal === undefined
  }

  switch (message.type) {
    case "volumes": {
      const valid = message.reports.filter((one) => accepts(`volume ${one.name}`, { ...message, reports: [one] }))
      return Array.from(batchesOf(valid, limits.reportBatchBytes, jsonBytes), (reports) => ({ ...message, reports }))
    }
    case "heartbeat": {
      const { marks, problems = [], ...bare } = message
      return [
        {
          ...bare,
          problems: problems.filter((one) => accepts(one.Type, { ...bare, problems: [one] })),
          ...(marks && { marks: marks.filter((one) => accepts(`volume ${one.name}`, { ...bare, marks: [one] })) }),
        },
      ]
    }
  }
}

/**
 * The description with which the node can register. Constraints would misjudge a node that sent only some of its
 * labels. So if its description would be refused, it registers as a node whose engine is unusable, with the reason.
 */
export function registrable(description: NodeDescription): { description: NodeDescription; error?: string } {
  const refusal = descriptionRefusal(description)
  if (refusal === undefined) return { description }
  const bare = {
    Hostname: oneLine(description.Hostname),
    Platform: {},
    Resources: { NanoCPUs: 0, MemoryBytes: 0 },
    Engine: { EngineVersion: oneLine(description.Engine.EngineVersion) },
  }
  return { description: bare, error: oneLine(refusal) }
}
