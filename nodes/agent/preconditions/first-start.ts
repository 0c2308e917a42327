import {
  imageNameOf,
  isDataFolder,
  isUsualFolder,
  rowOfFolders,
  rowOfImage,
} from "../../../core/model/data/databases.ts"
import { hasShareLabel, shareLabel } from "../../../core/model/labels/volume-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import { type FolderUse, foldersOf } from "../../../scheduler/folders/rules.ts"
import type { FolderWriter } from "../../engine/volumes.ts"
import type { Assignment } from "../../protocol/dispatcher.ts"
import { serviceSpecOf } from "../service-spec.ts"
import type { VolumeController } from "../volumes/controller.ts"
import { type Launch, met, type Precondition, type PreconditionState } from "./precondition.ts"

/** Holds a database's first start on a host folder while another container of that database, such as compose's, writes there. */
export class FirstStart implements Precondition {
  /** How many of its folders are known to be free. */
  #free = 0
  #isLooking = false
  #obstacle: string | undefined

  check({ volumes, assignment }: Launch): PreconditionState {
    const use = this.#nextFolder(assignment)
    if (volumes === undefined || use === undefined) return met
    if (!this.#isLooking) this.#look(volumes, assignment.task.ID, serviceSpecOf(assignment), use)
    return { type: "wait" }
  }

  obstacle({ assignment }: Launch): string | undefined {
    return this.#nextFolder(assignment) && this.#obstacle
  }

  #nextFolder(assignment: Assignment): FolderUse | undefined {
    const { newFolders } = assignment
    if (newFolders === undefined) return undefined
    const spec = serviceSpecOf(assignment)
    return foldersOf(spec).filter((own) => newFolders.includes(own.folder) && isDataFolder(spec, own))[this.#free]
  }

  /** Resumes the task as soon as the folder is free. */
  #look(volumes: VolumeController, taskId: string, spec: ServiceSpec, use: FolderUse): void {
    this.#isLooking = true
    volumes.inspectFolder(taskId, { name: use.folder, wants: "writers" }, (found) => {
      this.#isLooking = false
      if (found === undefined) return false
      const rival = found.writers?.find((writer) => isRival(spec, use, writer))
      this.#obstacle = rival && describeRival(spec, use, rival)
      if (rival === undefined) this.#free++
      return rival === undefined
    })
  }
}

/** The project's own tasks share a folder because its file says so. */
const isRival = (spec: ServiceSpec, use: FolderUse, writer: FolderWriter): boolean =>
  stackNameOf({ Labels: writer.labels }) !== stackNameOf(spec) &&
  !hasShareLabel(writer.labels) &&
  isSameDatabase(spec, use, writer)

function isSameDatabase(spec: ServiceSpec, own: FolderUse, other: FolderWriter): boolean {
  const row = rowOfImage(imageNameOf(spec))
  const usual = row ?? rowOfFolders([own.target])
  if (other.target !== own.target && !(usual && isUsualFolder(usual, other.target))) return false
  return !row || row.family === rowOfImage(other.image)?.family || /^(sha256:)?[\da-f]{12,}$/.test(other.image)
}

function describeRival({ Name }: ServiceSpec, { folder }: FolderUse, { name, labels }: FolderWriter): string {
  const service = labels["com.docker.swarm.service.name"]
  const remedy = service ? `stop the service ${service}` : `stop it with 'docker stop ${name}' on that node`
  // A service's new label does not reach a task that is assigned already.
  const share = `docker service update --force --label-add ${shareLabel}=true ${Name}`
  return `waiting for ${folder}, on which the database in the container ${name} runs; ${remedy}, or run '${share}' if both may write`
}
