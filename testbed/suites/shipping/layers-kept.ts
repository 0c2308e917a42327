import { isShipped } from "../../../core/model/shipped-image.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import type { Build } from "./builds.ts"

/**
 * Checks that no committed release lacks a layer, and for the stack "first" no good one. It compares the disks with what was built, and ignores the images'
 * records.
 */
export class LayersKept {
  /** Every image that a release has had. */
  readonly released = new Set<string>()
  /**
   * Whether managers were promoted or demoted. A majority may then still be catching up, but one disk must have each
   * image.
   */
  haveManagersChanged = false
  readonly #builds: ReadonlyMap<string, Build>
  #index = 0
  #kept: ReadonlyArray<string> = []

  constructor(builds: ReadonlyMap<string, Build>) {
    this.#builds = builds
  }

  /** Reports a shipped image of a release that too few managers have on their disks. */
  check({ hosts }: World): string | undefined {
    for (const { manager } of hosts) {
      if (manager === undefined || manager.store.index <= this.#index) continue
      this.#index = manager.store.index
      const specs = [...manager.store.all("releases")].flatMap(({ Stack, Release, Services }) =>
        Stack !== "first" || Release.Outcome?.State === "good" ? Services : [],
      )
      this.#kept = specs.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image ?? []).filter(isShipped)
    }
    const managers = hosts.filter(({ role }) => role === "manager")
    const needed = this.haveManagersChanged ? 1 : Math.floor(managers.length / 2) + 1
    for (const image of this.#kept) {
      this.released.add(image)
      const copies = managers.filter((host) => this.#isOn(host, image)).length
      if (copies < needed) return `${image} is on the disks of ${copies} of ${managers.length} managers`
    }
    return undefined
  }

  hasAll(host: Host): boolean {
    return this.#kept.every((image) => this.#isOn(host, image))
  }

  #isOn({ chunks }: Host, image: string): boolean {
    const build = this.#builds.get(image)
    return build !== undefined && [...build.chunks.keys()].every((hash) => chunks.has(hash))
  }
}
