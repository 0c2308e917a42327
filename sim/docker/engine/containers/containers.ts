import { withFields } from "../../../../core/with-fields.ts"
import type { ContainerState, SimulatedContainer } from "./container.ts"

/** Containers in the order of their creation, with an index of their names. */
export class Containers {
  readonly #byId = new Map<string, SimulatedContainer>()
  readonly #names = new Map<string, string>()
  #list: ReadonlyArray<SimulatedContainer> | undefined

  /** The same array until a container changes. */
  list(): ReadonlyArray<SimulatedContainer> {
    this.#list ??= [...this.#byId.values()]
    return this.#list
  }

  get(id: string): SimulatedContainer | undefined {
    return this.#byId.get(id)
  }

  /** The ID of the container that has a name. */
  idOf(name: string): string | undefined {
    return this.#names.get(name)
  }

  /** Whether any container uses an image. */
  use(imageId: string): boolean {
    return this.list().some(({ ImageID }) => ImageID === imageId)
  }

  add(container: SimulatedContainer): void {
    this.#byId.set(container.Id, container)
    this.#list = undefined
    this.#names.set(container.Name, container.Id)
  }

  /** Changes the given fields of a container's state. */
  set({ Id }: SimulatedContainer, state: Partial<ContainerState>): SimulatedContainer | undefined {
    const container = this.#byId.get(Id)
    const changed = container && { ...container, State: withFields(container.State, state) }
    if (changed) this.#byId.set(Id, changed)
    this.#list = undefined
    return changed
  }

  /** Replaces a container with a changed one, which may have another name. */
  replace(container: SimulatedContainer): SimulatedContainer {
    this.#names.delete(this.#byId.get(container.Id)?.Name ?? "")
    this.add(container)
    return container
  }

  remove(container: SimulatedContainer): void {
    this.#byId.delete(container.Id)
    this.#list = undefined
    this.#names.delete(container.Name)
  }
}
