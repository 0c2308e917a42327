import type { Millis } from "../../core/instant.ts"
import { parseRequest } from "../docker/http/message.ts"
import { cannotBeRequest } from "../docker/http/stream.ts"
import type { Input, InputCallbacks } from "../world/input.ts"
import type { World } from "../world/world.ts"
import type { PortAddress } from "./entry.ts"
import type { Stream, StreamListener } from "./stream.ts"

export interface InputTarget {
  readonly world: World
  apply(input: Input, callbacks?: InputCallbacks): unknown
}

/** Connects to a published port from outside. The listener is called during events, and the stream is used between them. */
export function connect(cluster: InputTarget, to: PortAddress, listener: StreamListener, timeout_ms?: Millis): Stream {
  const { clients } = cluster.world
  const client = clients.nextNumber
  cluster.apply({ type: "port-connect", client, ...to, timeout_ms }, { stream: listener })

  // A shared recording hides raw bytes. It keeps the requests to built-in applications, such as a vote.
  let awaitsRequest = clients.streams.get(client)?.isBuiltIn === true
  let held = ""
  const collect = (data: string): void => {
    held += data
    const whole = parseRequest(held)
    if (whole === undefined && !cannotBeRequest(held)) return
    awaitsRequest = false
    if (whole) {
      const { headers = {}, ...request } = whole
      cluster.apply({ type: "port-request", client, request, headers })
    } else cluster.apply({ type: "port-send", client, data: held })
  }

  return {
    send(data) {
      if (awaitsRequest && data !== "") collect(data)
      else cluster.apply({ type: "port-send", client, data })
    },
    close: () => void cluster.apply({ type: "port-close", client }),
  }
}
