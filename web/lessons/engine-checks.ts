import type { Entry } from "../../core/files/entry.ts"
import type { SimulatedContainer } from "../../sim/docker/engine/containers/container.ts"
import { FileTree } from "../../sim/docker/files/file-tree.ts"
import type { Host } from "../../sim/world/host.ts"
import type { Evidence, Sentence } from "./evidence.ts"

const hostsUp = ({ world }: Evidence): ReadonlyArray<Host> => world.hosts.filter(({ running }) => running)

/** Whether a container of this name passes a test, on any host that is up. */
const container = (now: Evidence, name = "", passes: (found: SimulatedContainer, host: Host) => boolean): boolean =>
  hostsUp(now).some((host) => host.engine.containers().some((one) => one.Name === name && passes(one, host)))

/** A host's containers, or only those of a compose project. */
const containersOf = ({ engine }: Host, project: string | undefined): ReadonlyArray<SimulatedContainer> =>
  engine.containers().filter(({ Request }) => !project || Request.labels["com.docker.compose.project"] === project)

const runs = ({ State }: SimulatedContainer): boolean => State.Status === "running"
const contains = (entry: Entry | undefined, text = ""): boolean => entry?.type === "file" && entry.data.includes(text)

const nginxPage = "/usr/share/nginx/html/index.html"

/** The sentences about containers, images, networks and volumes. */
export const engineSentences: ReadonlyArray<Sentence> = [
  [/^(\S+) runs$/, (now, name) => container(now, name, runs)],
  [
    /^(\S+) publishes port (\d+)$/,
    (now, name, port) =>
      container(
        now,
        name,
        (one) => runs(one) && (one.State.Ports ?? []).some((to) => to.PublishedPort === Number(port)),
      ),
  ],
  [/^(\S+) has ended$/, (now, name) => container(now, name, ({ State }) => State.Status === "exited")],
  [
    /^(\S+) runs (with|without) a restart policy$/,
    (now, name, word) =>
      container(
        now,
        name,
        (one) => runs(one) && ((one.Settings?.RestartPolicy?.Name || "no") !== "no") === (word === "with"),
      ),
  ],
  [/^(\S+) was restarted$/, (now, name) => container(now, name, (one) => runs(one) && Boolean(one.State.RestartCount))],
  [
    /^(\S+) runs the image (\S+)$/,
    (now, name, image = "") =>
      container(now, name, (one, { engine }) => runs(one) && one.ImageID === engine.image(image)?.Id),
  ],
  [
    /^(\S+) runs on (\S+) with the registry's (\S+):(\S+)$/,
    (now, name, place, repository = "", tag = "") =>
      container(now, name, (one, host) => {
        const digests = host.engine.image(one.ImageID)?.Digests.map((reference) => reference.replace(/.*@/, ""))
        return (
          runs(one) && host.name === place && digests?.includes(digestInRegistry(now, repository, tag) ?? "") === true
        )
      }),
  ],
  [
    /^(\S+) runs an image with "(.+)" in (\S+)$/,
    (now, name, text, path) =>
      container(now, name, (one, host) => runs(one) && contains(entryOfImage(host, one.ImageID, path), text)),
  ],
  [
    /^(\d+) containers of (\S+) run$/,
    (now, count, project) =>
      hostsUp(now).flatMap((host) => containersOf(host, project).filter(runs)).length === Number(count),
  ],
  [
    /^no container(?: of (\S+))? is left$/,
    ({ world }, project) => world.hosts.every((host) => host.running && containersOf(host, project).length === 0),
  ],
  [
    /^the page of (\S+) says "(.+)"$/,
    (now, name, text) => container(now, name, (one, host) => contains(host.engine.files(one).find(nginxPage), text)),
  ],

  [
    /^the network (\S+) is gone$/,
    (now, name) => hostsUp(now).every(({ engine }) => engine.networks().every(({ Name }) => Name !== name)),
  ],
  [
    /^the volume (\S+) on (\S+) has "(.+)" in (\S+)$/,
    ({ world }, volume = "", name = "", text, file = "") =>
      contains(world.host(name)?.engine.volumeFiles(volume).entries.get(file), text),
  ],

  [
    /^the image (\S+) has the file (\S+)$/,
    (now, name, path) => hostsUp(now).some((host) => contains(entryOfImage(host, name, path))),
  ],
  [
    /^the page in the image (\S+) says "(.+)"$/,
    (now, name, text) => hostsUp(now).some((host) => contains(entryOfImage(host, name, nginxPage), text)),
  ],
  [/^the registry has (\S+):(\S+)$/, (now, name = "", tag = "") => digestInRegistry(now, name, tag) !== undefined],
  [/^(\S+) has lost the registry$/, ({ world }, name = "") => world.host(name)?.engine.faults.isOffline === true],
]

function entryOfImage({ engine }: Host, name = "", path = ""): Entry | undefined {
  const image = engine.image(name)
  return image && new FileTree(engine.imageFiles(image.Id)).get(path)
}

/** The digest that a tag has in the container `registry`. */
function digestInRegistry(now: Evidence, repository: string, tag: string): string | undefined {
  const path = `/var/lib/registry/docker/registry/v2/repositories/${repository}/manifests.json`
  for (const { engine } of hostsUp(now)) {
    const registry = engine.containers().find(({ Name }) => Name === "registry")
    const entry = registry && engine.files(registry).find(path)
    if (entry?.type === "file") return new RegExp(`"${tag}":"(sha256:\\w+)`).exec(entry.data)?.[1]
  }
  return undefined
}
