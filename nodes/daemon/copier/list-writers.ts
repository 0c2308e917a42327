// Lists the containers of a Docker engine that may write where another one does.

import * as Schema from "effect/Schema"
import { cleanPath } from "../../../core/go/path.ts"
import { isWithin } from "../../../core/model/data/databases.ts"
import { mayBeDatabase, placeBelow, placeOfVolume } from "../../../core/model/data/servers.ts"
import {
  directoryVariables,
  type ListedContainer,
  type ServerListing,
  type WriterListing,
} from "../../engine/writers.ts"

const optional = <S extends Schema.Top>(schema: S) => Schema.optionalKey(Schema.NullOr(schema))
const Text = optional(Schema.String)
const Words = optional(Schema.Array(Schema.String))
const Texts = optional(Schema.Record(Schema.String, Schema.String))
const Mount = Schema.Struct({ Name: Text, Driver: Text, Source: Text, Destination: Text, RW: Schema.Boolean })
const Mounts = optional(Schema.Array(Mount))
const Volumes = optional(Schema.Record(Schema.String, Schema.Unknown))
const Config = Schema.Struct({ Image: Text, Entrypoint: Words, Cmd: Words, Env: Words, Labels: Texts, Volumes })

const Summary = Schema.Struct({ Id: Schema.String, Image: Text, Command: Text, State: Text, Mounts })
const Container = Schema.Struct({
  Id: Schema.String,
  Name: Schema.String,
  Image: Schema.String,
  Config,
  Mounts,
  State: Schema.Struct({ Running: Schema.Boolean, StartedAt: Schema.String, FinishedAt: Schema.String }),
  HostConfig: Schema.Struct({
    RestartPolicy: optional(Schema.Struct({ Name: Text })),
    Mounts: optional(
      Schema.Array(Schema.Struct({ Target: Text, VolumeOptions: optional(Schema.Struct({ Subpath: Text })) })),
    ),
  }),
})
const decodeSummaries = Schema.decodeUnknownSync(Schema.Array(Summary))
const decodeContainer = Schema.decodeUnknownSync(Container)
const decodeImage = Schema.decodeUnknownSync(Schema.UndefinedOr(Schema.Struct({ Config: optional(Config) })))
const decodeVolume = Schema.decodeUnknownSync(Schema.UndefinedOr(Schema.Struct({ Options: Texts, Mountpoint: Text })))

export interface WriterSource {
  /** The body of a GET request, or undefined after a 404. */
  readonly find: (path: string, query?: { readonly all: 1 }) => Promise<unknown>
  /** Resolves a path's symbolic links. Returns undefined if that is not possible. */
  readonly realPath: (path: string) => Promise<string | undefined>
}

/** Lists a container and those that may write to its data. Returns undefined if the container does not exist. */
export async function listWriters(given: WriterSource, containerId: string): Promise<WriterListing | undefined> {
  const source = { find: once(given.find), realPath: once(given.realPath) }
  const own = await describe(source, containerId)
  if (own === undefined) return undefined

  const volumes = own.mounts.flatMap(({ volume, isWritable }) => (volume && isWritable ? volume : []))
  const places = own.mounts.flatMap(({ place, isWritable }) => (isWritable && place) || [])
  return { own, others: await listOthers(source, places, volumes, containerId) }
}

export async function listServers(given: WriterSource, place: string): Promise<ServerListing> {
  const source = { find: once(given.find), realPath: once(given.realPath) }
  const root = (place.startsWith("/") && (await source.realPath(place))) || place
  return { root, containers: await listOthers(source, [root]) }
}

/** Lists the containers that may be a database server writing to one of `places`, or that write to one of `volumes`. */
async function listOthers(
  source: WriterSource,
  places: ReadonlyArray<string>,
  volumes: ReadonlyArray<string> = [],
  ownId?: string,
): Promise<ReadonlyArray<ListedContainer>> {
  const overlaps = (root: string): boolean =>
    root !== "" && places.some((place) => isWithin(place, root.replace(/\/$/, "")) || isWithin(root, place))

  // An engine can hang on a single container, so it is asked only about those that matter.
  async function describeIfRelevant(summary: typeof Summary.Type): Promise<ListedContainer | undefined> {
    const written = (summary.Mounts ?? []).filter(({ RW }) => RW)
    if (summary.Id === ownId) return undefined
    const isRelevant =
      written.some(({ Name }) => volumes.includes(Name ?? "")) ||
      (mayBeServer(summary) && (await Promise.all(written.map((mount) => rootOf(source, mount)))).some(overlaps))
    return isRelevant ? describe(source, summary.Id) : undefined
  }
  const summaries = decodeSummaries(await source.find("/containers/json", { all: 1 }))
  const others = await Promise.all(summaries.map(describeIfRelevant))
  return others.filter((other) => other !== undefined)
}

function mayBeServer({ Image, Command, State, Mounts }: typeof Summary.Type): boolean {
  if (State === "exited" || State === "created") return false
  // The list shows only the image's ID once its tag has moved, so the image may be a database's.
  if (/^(sha256:)?[\da-f]{12,}$/.test(Image ?? "")) return true
  const mounts = (Mounts ?? []).map(({ Destination, RW }) => ({ target: cleanPath(Destination ?? ""), isWritable: RW }))
  return mayBeDatabase({ image: Image ?? "", command: (Command ?? "").split(" "), mounts })
}

/**
 * Where a mount's data is stored, without its subpath. Only volumes of the local driver are inspected, because another
 * driver's plugin may be unreachable.
 */
async function rootOf({ find, realPath }: WriterSource, mount: typeof Mount.Type): Promise<string> {
  const { Name, Driver, Source, RW } = mount
  const isLocal = Name && (Driver || "local") === "local"
  const { Options, Mountpoint } = (isLocal && decodeVolume(await find(`/volumes/${encodeURIComponent(Name)}`))) || {}
  const root = Name ? placeOfVolume(Name, Options ?? {}, Mountpoint || Source || undefined) : (Source ?? "")
  const isHostPath = RW && root.startsWith("/") && (!Name || Options?.device !== undefined)
  return (isHostPath && (await realPath(root))) || root
}

/** Caches a read. Replicas have the same image and mounts, so one listing asks for each only once. */
function once<A, Rest extends Array<unknown>>(read: (key: string, ...rest: Rest) => Promise<A>): typeof read {
  const answers = new Map<string, Promise<A>>()
  return (key, ...rest) => {
    const answer = answers.get(key) ?? read(key, ...rest)
    answers.set(key, answer)
    return answer
  }
}

async function describe(source: WriterSource, id: string): Promise<ListedContainer | undefined> {
  const { find } = source
  const found = await find(`/containers/${id}/json`)
  if (found === undefined) return undefined
  const { Id, Name, Image, Config, Mounts, State, HostConfig } = decodeContainer(found)
  const defaults = decodeImage(await find(`/images/${Image}/json`))?.Config

  const mounts = (Mounts ?? []).map(async (mount) => {
    const { Name: volume, Destination, RW: isWritable } = mount
    const target = cleanPath(Destination ?? "")
    const root = await rootOf(source, mount)
    const subpath = HostConfig.Mounts?.find(({ Target }) => cleanPath(Target ?? "") === target)?.VolumeOptions?.Subpath
    const place = root && placeBelow(root, subpath ?? "")
    return { target, place, isWritable, ...(volume && { volume }) }
  })

  const from = Date.parse(State.StartedAt)
  return {
    id: Id,
    name: Name.replace(/^\//, ""),
    labels: Config.Labels ?? {},
    image: Config.Image ?? "",
    imageId: Image,
    command: commandBeyond(defaults ?? {}, Config),
    imageCommand: [...(defaults?.Entrypoint ?? []), ...(defaults?.Cmd ?? [])],
    // A container inherits its image's volumes, so its own config serves if the image was removed.
    imageVolumes: Object.keys((defaults ?? Config).Volumes ?? {}).map(cleanPath),
    env: directoryVariables(Config.Env ?? []),
    mounts: await Promise.all(mounts),
    isRunning: State.Running,
    hasRestartPolicy: (HostConfig.RestartPolicy?.Name || "no") !== "no",
    ...(from > 0 && { ran: { from, to: State.Running ? Date.now() : Date.parse(State.FinishedAt) } }),
  }
}

/** The part of a container's command that does not come from its image. */
function commandBeyond(image: typeof Config.Type, { Entrypoint, Cmd }: typeof Config.Type): ReadonlyArray<string> {
  const isEqual = (a: typeof Cmd, b: typeof Cmd): boolean => (a ?? []).join("\0") === (b ?? []).join("\0")
  if (!isEqual(Entrypoint, image.Entrypoint)) return [...(Entrypoint ?? []), ...(Cmd ?? [])]
  return isEqual(Cmd, image.Cmd) ? [] : (Cmd ?? [])
}
