import * as api from "../../../client/api/index.ts"
import { readWrittenFiles } from "../../../client/container-nodes/written-files.ts"
import { ifAnswered } from "../../../client/errors.ts"
import { scope } from "../../../core/model/stack.ts"
import { nodeNames } from "./project.ts"
import type { Stage } from "./scenarios.ts"
import { byImportance, isCache, type UnsavedFolder, unsavedFolders } from "./unsaved.ts"

export interface Unsaved extends UnsavedFolder {
  readonly service: string
}

/** Collects what the services write outside their mounts, over all the containers that they have in a rehearsal. */
export class FileSurvey {
  readonly #largest = new Map<string, Unsaved>()
  readonly #asked = new Set<string>()
  readonly #read = new Set<string>()

  get unsaved(): ReadonlyArray<Unsaved> {
    return [...this.#largest.values()].sort(byImportance)
  }

  /** The services of which no container could be read. */
  get unread(): ReadonlyArray<string> {
    return [...this.#asked].filter((service) => !this.#read.has(service))
  }

  async look(stage: Stage, services: ReadonlyArray<string>): Promise<void> {
    stage.progress.waitFor("the list of written files")
    for (const service of services) this.#asked.add(service)
    await Promise.all(nodeNames.flatMap((node) => services.map((key) => ifAnswered(this.#lookAt(stage, node, key)))))
  }

  async #lookAt({ folder, machines, stack }: Stage, node: string, service: string): Promise<void> {
    const engine = folder.engine(node)
    const filters = [["label", `com.docker.swarm.service.name=${scope(stack, service)}`]] as const
    for (const { Id } of await api.listContainers(engine, { filters })) {
      const written = await readWrittenFiles({ machines, node, engine }, Id, (path) => !isCache(path))
      this.#read.add(service)
      for (const found of unsavedFolders(written)) {
        const key = `${service} ${found.folder}`
        const known = this.#largest.get(key)
        if (!known || byImportance(found, known) < 0) this.#largest.set(key, { service, ...found })
      }
    }
  }
}
