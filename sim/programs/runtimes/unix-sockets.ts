import { SystemError } from "../../docker/files/error.ts"
import type { Process } from "../../docker/kernel/process.ts"
import { Listener, type Socket } from "../../docker/kernel/socket.ts"

/** The Unix sockets that the programs of each container have made, by their paths. An empty file stands for each. */
const tables = new WeakMap<object, Map<string, Listener | "closed">>()

/** Errors: EADDRINUSE, and those of writing. */
export function listenAt({ kernel, files }: Process, path: string): Listener {
  if (files.find(path)) throw new SystemError("EADDRINUSE")
  files.write(path, "")
  const table = tables.get(kernel) ?? new Map()
  const listener: Listener = new Listener(0, path, () => table.get(path) === listener && table.set(path, "closed"))
  tables.set(kernel, table.set(path, listener))
  return listener
}

/** The client's end, or an error. A file that no program of this container has made may be the socket of anything. */
export function connectAt({ kernel, files }: Process, path: string): Socket | string {
  if (files.find(path) === undefined) return "ENOENT"
  const listener = tables.get(kernel)?.get(path)
  return listener === "closed" ? "ECONNREFUSED" : (listener?.connect("") ?? "ERR_NOT_SIMULATED")
}
