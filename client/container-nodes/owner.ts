/**
 * The owner is a container that shows that a rehearsal is alive. It reads its standard input, and exits when the
 * rehearsal's connection to the engine closes. Unlike a process ID, that means the same on every host and in every
 * container that uses the engine, and after a reboot. The owner is created first and removed last.
 */

import { reporting } from "../../core/unexpected.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { isNotFound, unlessGone } from "../errors.ts"
import { type ClusterId, labelsOf, ownerLabels, prefixOf, removeContainer, removeNodes } from "./objects.ts"

const ownerOf = (cluster: ClusterId): string => `${prefixOf(cluster)}-owner`

/** The name of an image that a rehearsal builds. */
export const builtImageOf = (cluster: ClusterId, service: string): string => `${prefixOf(cluster)}:${service}`

export async function startOwner(engine: Engine, cluster: ClusterId, Image: string): Promise<void> {
  const body = {
    Image,
    Entrypoint: ["cat"],
    Labels: labelsOf(cluster),
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: { NetworkMode: "none" },
  }
  const { Id } = await api.createContainer(engine, { query: { name: ownerOf(cluster) }, body })
  const query = { stream: true, stdin: true, stdout: true }
  const connection = await engine.hijack(at("containers", Id, "/attach"), { query })
  const close = (): void => void connection.destroy()
  connection.on("error", close).on("end", close).resume()
  await engine.post(at("containers", Id, "/start"))
}

export async function removeRehearsal(engine: Engine, cluster: ClusterId): Promise<void> {
  try {
    await removeNodes(engine, cluster)
    const prefix = builtImageOf(cluster, "")
    for (const { RepoTags } of await api.listImages(engine, { filters: [["reference", `${prefix}*`]] }))
      for (const tag of RepoTags ?? []) if (tag.startsWith(prefix)) await unlessGone(api.removeImage(engine, tag))
  } finally {
    await removeContainer(engine, ownerOf(cluster))
  }
}

/** Removes the objects of rehearsals that were killed, and returns the number of those rehearsals. */
export async function removeLeftovers(engine: Engine): Promise<number> {
  const options = { query: { all: true }, filters: [["label", ownerLabels.rehearsal]] } as const
  const objects = await Promise.all([
    api.listContainers(engine, options),
    api.listVolumes(engine, options),
    api.listNetworks(engine, options),
  ])
  let count = 0
  for (const id of new Set(objects.flat().flatMap(({ Labels }) => Labels?.[ownerLabels.rehearsal] ?? []))) {
    const cluster: ClusterId = { owner: "rehearsal", id }
    if (!/^[\da-f]{12}$/.test(id) || !(await isDead(engine, cluster))) continue
    // Another run may be removing the same objects.
    await removeRehearsal(engine, cluster).catch(reporting("cannot remove an earlier rehearsal", 403, 409))
    count++
  }
  return count
}

async function isDead(engine: Engine, cluster: ClusterId): Promise<boolean> {
  try {
    return (await api.inspectContainer(engine, ownerOf(cluster))).State.Status === "exited"
  } catch (error) {
    // A missing owner has exited, and was then removed by a prune.
    if (isNotFound(error)) return true
    throw error
  }
}
