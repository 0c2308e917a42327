// Gives the volumes and host folders of a simulated engine the files of staged volumes, for a restore.

import { bytesOf } from "../../../../core/files/bytes.ts"
import type { Entry, Folder } from "../../../../core/files/entry.ts"
import type { Instant } from "../../../../core/instant.ts"
import { overlap } from "../../../../core/model/data/backup.ts"
import { isFolderName } from "../../../../core/model/data/folders.ts"
import { boundDevice, useOf } from "../../../../core/model/mounts.ts"
import { taskIdLabel } from "../../../../nodes/agent/container-request.ts"
import { type StagedCopy, standaloneWriterError } from "../../../../nodes/engine/archives.ts"
import { changeManifest, manifestFile } from "../../../../nodes/engine/project-files/manifest.ts"
import type { Disks } from "../../files/disks.ts"
import { isUp, type SimulatedContainer } from "../containers/container.ts"
import type { ContainerLifecycle } from "../containers/container-lifecycle.ts"
import type { ContainerRuntime } from "../containers/container-runtime.ts"
import type { Containers } from "../containers/containers.ts"
import type { ReplyOrError } from "../engine-request.ts"
import { plainVolume } from "./mounts.ts"
import { SimulatedFiles } from "./volume-files.ts"

interface EngineParts {
  readonly containers: Containers
  readonly runtime: ContainerRuntime
  readonly lifecycle: ContainerLifecycle
  readonly disks: Disks
}

export function installCopies(engine: EngineParts, now: Instant, copies: ReadonlyArray<StagedCopy>): ReplyOrError {
  const { containers, runtime, lifecycle, disks } = engine
  const gone = copies.find(({ staged }) => !lifecycle.volumes.has(staged))
  if (gone) return `volume ${gone.staged} with the archive's files was removed`

  const usesIn = ({ Request }: SimulatedContainer) =>
    (Request.spec.ContainerSpec?.Mounts ?? [])
      .map((mount) => useOf(mount))
      .filter(({ folder, volume }) => copies.some(({ name }) => name === volume || (folder && overlap(folder, name))))
  const users = [...containers.list()].filter(
    (one) => isUp(one.State) && (usesIn(one).length > 0 || copies.some(({ name }) => one.Volumes.includes(name))),
  )
  const tasks = users.filter(({ Request }) => Request.labels[taskIdLabel])
  const standalone = users.find((one) => !tasks.includes(one) && usesIn(one).some(({ isWritable }) => isWritable))
  if (standalone) return standaloneWriterError(standalone.Name)

  for (const { Id } of tasks) runtime.signal(now, Id, "SIGKILL")
  const asides = copies.map((copy) => {
    const files = disks.volume(copy.staged).snapshot()
    lifecycle.removeVolume(copy.staged)
    return isFolderName(copy.name) ? installFolder(engine, copy, files) : installVolume(engine, now, copy, files)
  })
  return { op: "install-copies", asides }
}

const hasContent = (entry: Entry | undefined): entry is Entry =>
  entry?.type === "folder" ? entry.entries.size > 0 : entry !== undefined

function installVolume({ lifecycle, disks }: EngineParts, now: Instant, copy: StagedCopy, files: Folder): string {
  const { name, aside, labels, isProjectPath } = copy
  const old = disks.volume(name).snapshot()
  if (hasContent(old)) {
    lifecycle.volumes.set(aside, plainVolume(aside, now))
    disks.volume(aside).set("", old)
  }
  if (!lifecycle.volumes.has(name)) lifecycle.volumes.set(name, plainVolume(name, now, labels))
  disks.volume(name).set("", files)

  lifecycle.volumeMarks.delete(name)
  const beside = new SimulatedFiles(disks, lifecycle, () => now)
  if (beside.stat(`${name}/${manifestFile}`)) beside.remove(`${name}/${manifestFile}`)
  if (isProjectPath) changeManifest(beside, name, { written: "." })
  return hasContent(old) ? aside : ""
}

function installFolder({ lifecycle, disks }: EngineParts, { name, aside, isFile }: StagedCopy, files: Folder): string {
  const path = bytesOf(name)
  const bound = [...lifecycle.volumes.values()].filter(({ Options }) => boundDevice(Options) === name)
  const trees = bound.map(({ Name }) => disks.volume(Name))
  const old = [...trees.map((tree) => tree.snapshot()), disks.copyOfHost(path)].find(hasContent)

  disks.host.makeFolders(path)
  if (old) disks.host.set(`${path}${aside}`, old)
  disks.host.set(path, (isFile && [...files.entries.values()][0]) || files)
  for (const tree of trees) tree.set("", files)
  return old ? `${name}${aside}` : ""
}
