const operations = [
  ["POST services create", "service.create"],
  ["POST services update", "service.update"],
  ["DELETE services ", "service.remove"],
  ["POST nodes update", "node.update"],
  ["POST networks create", "network.create"],
  ["DELETE networks ", "network.remove"],
  ["POST secrets create", "secret.create"],
  ["POST configs create", "config.create"],
] as const

export interface Plannable {
  readonly op: (typeof operations)[number][1] | "volume.move" | "service.restore"
  /** The object's name, as the path encodes it. */
  readonly name: string
}

/** The operation and the object of an API request. Undefined if POST /drydock/plan has no dry run for that request. */
export function plannable(method: string, path: string): Plannable | undefined {
  const volume = /^\/drydock\/volumes\/([^/]+)\/move$/.exec(path)?.[1]
  if (method === "POST" && volume !== undefined) return { op: "volume.move", name: volume }
  const service = /^\/drydock\/services\/([^/]+)\/rollback$/.exec(path)?.[1]
  if (method === "POST" && service !== undefined) return { op: "service.restore", name: service }

  const [kind = "", name = "", verb = ""] = path.replace(/^\//, "").split("/")
  const asked = `${method} ${kind} ${name === "create" && verb === "" ? "create" : verb}`
  const [, op] = operations.find(([form]) => form === asked) ?? []
  return op && { op, name }
}
