// Lists the containers of a Docker engine that may write where another one does.

import * as Schema from "effect/Schema"
import { cleanPath } from "../../../core/go/path.ts"
import { mayBeDatabase, placeBelow, placeOfVolume } from "../../../core/model/data/servers.ts"
import { directoryVariables, type ListedContainer, type WriterListing } from "../../engine/writers.ts"

const optional = <S extends Schema.Top>(schema: S) => Schema.optionalKey(Schema.NullOr(schema))
const Text = optional(Schema.String)
const Words = optional(Schema.Array(Schema.String))
const Texts = optional(Schema.Record(Schema.String, Schema.String))
const Mounts = optional(
  Schema.Array(Schema.Struct({ Name: Text, Source: Text, Destination: Text, RW: Schema.Boolean })),
)
const Config = Schema.Struct({ Image: Text, Entrypoint: Words, Cmd: Words, Env: Words, Labels: Texts })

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
const decodeVolume = Schema.decodeUnknownSync(Schema.UndefinedOr(Schema.Struct({ Options: Texts })))

export interface WriterSource {
  /** The body of a GET request, or undefined after a 404. */
  readonly find: (path: string, query?: { readonly all: 1 }) => Promise<unknown>
  /** Without symbolic links. Undefined if that is not known. */
  readonly realPath: (path: string) => Promise<string | undefined>
}

/** Undefined if the container does not exist. */
export async function listWriters(given: WriterSource, containerId: string): Promise<WriterListing | undefined> {
  const source = { find: once(given.find), realPath: once(given.realPath) }
  const own = await describe(source, containerId)
  if (own === undefined) return undefined

  const volumes = own.mounts.flatMap(({ volume, isWritable }) => (volume && isWritable ? volume : []))
  const isRelevant = ({ Id, Image, Command, State, Mounts }: typeof Summary.Type): boolean => {
    const written = (Mounts ?? []).filter(({ RW }) => RW)
    if (Id === own.id || written.length === 0) return false
    if (written.some(({ Name }) => volumes.includes(Name ?? ""))) return true
    if (State === "exited" || State === "created") return false
    // The list shows only an ID once a tag has moved.
    if (/^(sha256:)?[\da-f]{12,}$/.test(Image ?? "")) return true
    const mounts = written.map(({ Destination }) => ({ target: cleanPath(Destination ?? ""), isWritable: true }))
    return mayBeDatabase({ image: Image ?? "", command: (Command ?? "").split(" "), mounts })
  }
  const relevant = decodeSummaries(await given.find("/containers/json", { all: 1 })).filter(isRelevant)
  const others = await Promise.all(relevant.map(({ Id }) => describe(source, Id)))
  return { own, others: others.filter((other) => other !== undefined) }
}

/** Replicas have the same image and mounts, so one listing asks for each only once. */
function once<A>(read: (key: string) => Promise<A>): (key: string) => Promise<A> {
  const answers = new Map<string, Promise<A>>()
  return (key) => answers.set(key, answers.get(key) ?? read(key)).get(key) ?? read(key)
}

async function describe({ find, realPath }: WriterSource, id: string): Promise<ListedContainer | undefined> {
  const found = await find(`/containers/${id}/json`)
  if (found === undefined) return undefined
  const { Id, Name, Image, Config, Mounts, State, HostConfig } = decodeContainer(found)
  const defaults = decodeImage(await find(`/images/${Image}/json`))?.Config

  const mounts = (Mounts ?? []).map(async ({ Name: volume, Source, Destination, RW: isWritable }) => {
    const target = cleanPath(Destination ?? "")
    const options = volume ? decodeVolume(await find(`/volumes/${encodeURIComponent(volume)}`))?.Options : undefined
    const root = volume ? placeOfVolume(volume, options ?? {}, Source || undefined) : (Source ?? "")
    const isHostPath = isWritable && root.startsWith("/") && (!volume || options?.device !== undefined)
    const subpath = HostConfig.Mounts?.find(({ Target }) => cleanPath(Target ?? "") === target)?.VolumeOptions?.Subpath
    const place = root && placeBelow((isHostPath && (await realPath(root))) || root, subpath ?? "")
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
