import type { Entry } from "../../core/files/entry.ts"
import { familiarName } from "../../core/image-name.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { type SimulatedContainer, wordsOf } from "../../sim/docker/engine/containers/container.ts"
import { FileTree } from "../../sim/docker/files/file-tree.ts"
import type { Host } from "../../sim/world/host.ts"
import type { Served, Started } from "./activity.ts"
import type { Evidence, Sentence } from "./evidence.ts"

const hostsUp = ({ world }: Evidence): ReadonlyArray<Host> => world.hosts.filter(({ running }) => running)

/** Whether a container of this name passes a test, on any host that is up. */
const container = (now: Evidence, name = "", passes: (found: SimulatedContainer, host: Host) => boolean): boolean =>
  hostsUp(now).some((host) => host.engine.containers().some((one) => one.Name === name && passes(one, host)))

const runs = ({ State }: SimulatedContainer): boolean => State.Status === "running"
const isOf = ({ Image }: SimulatedContainer, image = ""): boolean =>
  familiarName(Image).replace(/:latest$/, "") === image
const contains = (entry: Entry | undefined, text = ""): boolean => entry?.type === "file" && entry.data.includes(text)

const exitCodeOf = ({ host, container }: Started): number | undefined => host.engine.exitCode(container.Id)
const hasFile = ({ files }: Started, path = ""): boolean => contains(files.find(path))

/** Whether a container's command, or one in its script, gives this path to a program that shows files. */
const isAbout = ({ container }: Started, path = ""): boolean =>
  wordsOf(container)
    .join(" ")
    .replace(/^\S*sh -c /, "")
    .split(/[;&|\n]/)
    .map((command) => command.trim().split(/["'\s<]+/))
    .some(([program = "", ...args]) => /(^|\/)(cat|head|tail|more|less|grep)$/.test(program) && args.includes(path))

/** The mount in which a container has this path. */
const mountAround = ({ container }: Started, path = ""): Mount | undefined =>
  container.Request.spec.ContainerSpec?.Mounts?.find(({ Target }) => path.startsWith(`${Target}/`))

const hasRead = (one: Started, path = ""): boolean => isAbout(one, path) && hasFile(one, path) && exitCodeOf(one) === 0
const hasMissed = (one: Started, path = ""): boolean =>
  isAbout(one, path) && !hasFile(one, path) && exitCodeOf(one) === 1

const servedAt = ({ activity }: Evidence, port = ""): ReadonlyArray<Served> =>
  activity.served.filter((one) => one.port === Number(port))

/** The votes on the last page of the voting app's result. */
function votesFor({ activity }: Evidence, side = ""): number | undefined {
  const counts = activity.served.map(({ body }) => /Cats (?<Cats>\d+) : (?<Dogs>\d+) Dogs/.exec(body)?.groups?.[side])
  const last = counts.findLast((count) => count !== undefined)
  return last === undefined ? undefined : Number(last)
}

const nginxPage = "/usr/share/nginx/html/index.html"

/** The sentences about containers, images, volumes and ports. */
export const engineSentences: ReadonlyArray<Sentence> = [
  [/^(\S+) runs$/, (now, name) => container(now, name, runs)],
  [/^(\S+) has ended$/, (now, name) => container(now, name, ({ State }) => State.Status === "exited")],
  [/^(\S+) was killed for its memory$/, (now, name) => container(now, name, ({ State }) => State.OOMKilled)],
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
    /^(\S+) runs the image (\S+?)(?: on (\S+))?$/,
    (now, name, image = "", place) =>
      container(
        now,
        name,
        (one, host) => runs(one) && one.ImageID === host.engine.image(image)?.Id && host.name === (place ?? host.name),
      ),
  ],
  [
    /^(\d+) containers run$/,
    (now, count) => hostsUp(now).flatMap(({ engine }) => engine.containers().filter(runs)).length === Number(count),
  ],
  [
    /^no container is left$/,
    ({ world }) => world.hosts.every((host) => host.running && host.engine.containers().length === 0),
  ],
  [
    /^the page of (\S+) says "(.+)"$/,
    (now, name, text) => container(now, name, (one, host) => contains(host.engine.files(one).find(nginxPage), text)),
  ],

  [
    /^a container of (\S+) has run$/,
    ({ activity }, image) => activity.started.some((one) => isOf(one.container, image) && exitCodeOf(one) === 0),
  ],
  [
    /^(\S+) is gone with the container that wrote it$/,
    ({ activity: { started } }, path) =>
      started.some((one, at) => hasFile(one, path) && started.slice(at).some((later) => hasMissed(later, path))),
  ],
  [/^a container has read (\S+)$/, ({ activity }, path) => activity.started.some((one) => hasRead(one, path))],
  [
    /^a container has read (\S+) from your folder$/,
    ({ activity }, path) =>
      activity.started.some((one) => hasRead(one, path) && mountAround(one, path)?.Type === "bind"),
  ],
  [
    /^(\S+) is missing from the volume (\S+) on (\S+)$/,
    ({ activity }, path, volume = "", name) =>
      activity.started.some(
        (one) => one.host.name === name && mountAround(one, path)?.Source === volume && hasMissed(one, path),
      ),
  ],
  [
    /^the volume (\S+) has "(.+)" in (\S+)$/,
    (now, volume = "", text, file = "") =>
      hostsUp(now).some(({ engine }) => contains(engine.volumeFiles(volume).entries.get(file), text)),
  ],

  [
    /^the image (\S+) has the file (\S+)$/,
    (now, name, path) => hostsUp(now).some((host) => contains(entryOfImage(host, name, path))),
  ],
  [
    /^the page in the image (\S+) says "(.+)"$/,
    (now, name, text) => hostsUp(now).some((host) => contains(entryOfImage(host, name, nginxPage), text)),
  ],
  [
    /^you have listed the layers of (\S+)$/,
    ({ activity }, name) =>
      activity.calls.some(
        ({ line, status }) => status === 200 && line.replace(/(:|%3A)latest/, "") === `GET /images/${name}/history`,
      ),
  ],
  [
    /^the registry has (\S+):(\S+)$/,
    (now, name, tag) =>
      container(now, "registry", (one, { engine }) =>
        contains(
          engine.files(one).find(`/var/lib/registry/docker/registry/v2/repositories/${name}/manifests.json`),
          `"${tag}":`,
        ),
      ),
  ],
  [/^(\S+) has lost the registry$/, ({ world }, name = "") => world.host(name)?.engine.faults.isOffline === true],
  [
    /^(\S+) has failed to pull (\S+)$/,
    ({ world, activity }, name = "", image = "") =>
      world.host(name)?.engine.image(image) === undefined &&
      activity.calls.some(
        ({ host, line }) => host === name && line.startsWith("POST /images/create") && line.includes(image),
      ),
  ],

  [/^port (\d+) answers$/, (now, port) => servedAt(now, port).length > 0],
  [
    /^port (\d+) answers "(.+)"$/,
    (now, port, text = "") => servedAt(now, port).some(({ body }) => body.includes(text)),
  ],
  [/^port (\d+) has answered (\d+) times$/, (now, port, count) => servedAt(now, port).length >= Number(count)],
  [
    /^you have voted for Dogs$/,
    ({ activity }) => activity.served.some(({ request }) => request.method === "POST" && request.body === "vote=b"),
  ],
  [/^the result counts a vote for (Cats|Dogs)$/, (now, side) => (votesFor(now, side) ?? 0) > 0],
  [/^the result counts no vote for (Cats|Dogs)$/, (now, side) => votesFor(now, side) === 0],
]

function entryOfImage({ engine }: Host, name = "", path = ""): Entry | undefined {
  const image = engine.image(name)
  return image && new FileTree(engine.imageFiles(image.Id)).get(path)
}
