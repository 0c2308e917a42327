import type { Duplex } from "node:stream"

const attaching = /^\/containers\/([^/]+)\/attach/

/** The clients that are attached to containers through this daemon. The engine does not report them. */
export class AttachedClients {
  /** The container name or ID that each client has used. */
  readonly #targets = new Map<Duplex, string>()

  /** Records a client if its request is an attach. */
  add(path: string, client: Duplex): void {
    const [, target] = attaching.exec(path) ?? []
    if (target === undefined || client.destroyed) return
    this.#targets.set(client, target)
    client.once("close", () => this.#targets.delete(client))
  }

  /** Forgets a container's newest client. Returns false if it has none. `name` begins with a slash. */
  take(id: string, name: string): boolean {
    const newest = [...this.#targets].findLast(
      // A client that is no longer writable was attached to a run of the container that has exited since.
      ([client, target]) => client.writable && (id.startsWith(target) || name === `/${target}`),
    )
    return newest !== undefined && this.#targets.delete(newest[0])
  }
}
