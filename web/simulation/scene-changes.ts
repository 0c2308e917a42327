import type { HostView, Scene } from "./scene.ts"

/** What has changed of a scene. A host that has not is given by its name alone. */
export type SceneChange = Partial<Omit<Scene, "hosts">> & { readonly hosts?: ReadonlyArray<HostView | string> }

/** More changed hosts than this would take the page longer than a frame. The others follow with the next changes. */
const hosts_max = 20

/** Finds what the page does not have yet: thousands of tasks need not be copied, or drawn, twenty times a second. */
export class SceneChanges {
  /** As JSON, by the names of the parts and of the hosts. */
  readonly #parts = new Map<string, string | undefined>()
  #hosts = new Map<string, string>()
  /** Hosts whose change the page has not been told, the longest waiting first. */
  #waiting: ReadonlyArray<string> = []

  /** A part that has gone must be there as undefined. Undefined: nothing has changed. */
  next({ hosts, ...parts }: Pick<Scene, "hosts"> & { readonly [K in keyof Scene]?: unknown }): SceneChange | undefined {
    const changed = Object.entries(parts).filter(([key, part]) => {
      const [before, json] = [this.#parts.get(key), JSON.stringify(part)]
      this.#parts.set(key, json)
      return json !== before
    })
    const [before, names] = [this.#hosts, [...this.#hosts.keys()]]
    this.#hosts = new Map(hosts.map((host) => [host.name, JSON.stringify(host)]))
    const isChanged = (name: string): boolean =>
      before.has(name) && this.#hosts.has(name) && before.get(name) !== this.#hosts.get(name)
    this.#waiting = [...new Set([...this.#waiting, ...names])].filter(isChanged).slice(hosts_max)
    for (const name of this.#waiting) this.#hosts.set(name, before.get(name) ?? "")
    const told = hosts.map((host) => (before.get(host.name) === this.#hosts.get(host.name) ? host.name : host))
    const isSame = names.length > 0 && told.length === names.length && told.every((one, i) => one === names[i])
    return changed.length === 0 && isSame
      ? undefined
      : { ...Object.fromEntries(changed), ...(!isSame && { hosts: told }) }
  }
}

/** What has not changed stays the same object. The first change is a whole scene. */
export function changedScene(before: Scene | undefined, { hosts, ...parts }: SceneChange): Scene {
  const known = new Map(hosts && before?.hosts.map((host) => [host.name, host]))
  const all = hosts?.flatMap((host) => (typeof host === "string" ? (known.get(host) ?? []) : host))
  return { ...before, ...parts, ...(all && { hosts: all }) } as Scene
}
