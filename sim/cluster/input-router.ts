import type { LogReader } from "../../nodes/node/control-client.ts"
import type { SwarmNode } from "../../nodes/node/swarm-node.ts"
import { describeDisturbance, factsOfDisturbance } from "../world/describe-input.ts"
import { disturb } from "../world/disturb.ts"
import type { Input, InputCallbacks } from "../world/input.ts"
import type { World } from "../world/world.ts"
import { TimeoutError } from "./errors.ts"
import type { Journal } from "./journal.ts"
import { hostNamed } from "./lookup.ts"

const ignore = (): void => {}

/** Hands each input to the node, engine or network that it is for. No time passes. */
export class InputRouter {
  readonly #world: World
  readonly #journal: Journal
  readonly #readers = new Map<number, LogReader>()

  constructor(world: World, journal: Journal) {
    this.#world = world
    this.#journal = journal
  }

  deliver(input: Input, { answer = ignore, chunk = ignore, stream }: InputCallbacks): void {
    switch (input.type) {
      case "request":
        hostNamed(this.#world, input.host).request(input.request, answer)
        break
      case "init":
        this.#nodeOf(input.host).init(input.request, answer)
        break
      case "join": {
        // The hosts know each other's names, as if they had a DNS server.
        const resolved = (remote: string): string =>
          remote.replace(/^[^:]+/, (name) => this.#world.host(name)?.addr ?? name)
        this.#nodeOf(input.host).join(
          { ...input.request, remoteAddrs: input.request.remoteAddrs.map(resolved) },
          answer,
        )
        break
      }
      case "restore":
        this.#nodeOf(input.host).restore(input.request, Buffer.from(input.backup, "base64"), answer)
        break
      case "leave":
        this.#nodeOf(input.host).leave(input.force, answer)
        break
      case "unlock":
        this.#nodeOf(input.host).unlock(input.key, answer)
        break
      case "update":
        this.#nodeOf(input.host).update(input.update, answer)
        break
      case "download":
      case "upload-status":
      case "upload": {
        const { shipping } = this.#nodeOf(input.host).runtime
        hostNamed(this.#world, input.host).conditions.deliver(() => {
          if (input.type === "upload-status") shipping.status(input.query, answer)
          else if (input.type === "download") shipping.get(input.image, input.hash, answer)
          else shipping.put(input.image, input.hash, Buffer.from(input.data, "base64"), answer)
        })
        break
      }
      case "logs": {
        const { host, reader, selector, options } = input
        this.#readers.set(reader, this.#nodeOf(host).control.readLogs(selector, options, chunk))
        break
      }
      case "logs-taken":
        this.#readers.get(input.reader)?.taken(input.ticket)
        break
      case "logs-stop":
        this.#readers.get(input.reader)?.stop()
        this.#readers.delete(input.reader)
        break
      case "engine":
        hostNamed(this.#world, input.host).engineRequest(input.request, answer)
        break
      case "attach":
        hostNamed(this.#world, input.host).node?.runtime.attach(input.attachments)
        break
      case "ignored-names":
        for (const name of input.names) this.#world.ignoredNames.add(String(name).toLowerCase())
        break
      case "port-connect":
      case "port-send":
      case "port-request":
      case "port-close":
      case "port-traffic":
        this.#world.clients.deliver(input, stream)
        break
      default:
        disturb(this.#world, input, (name) => hostNamed(this.#world, name))
        this.#journal.addHostEvent(describeDisturbance(input), factsOfDisturbance(input))
    }
  }

  #nodeOf(name: string): SwarmNode {
    const { node } = hostNamed(this.#world, name)
    if (node === undefined) throw new TimeoutError(`${name} is down`)
    return node
  }
}
