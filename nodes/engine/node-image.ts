import { familiarName, repositoryOf } from "../../core/image-name.ts"
import type { NodeImage } from "../protocol/node-image.ts"

/** A GET of the Engine API. The type of the response is not checked, but taken from the caller. */
type Get = <A>(path: string, query?: { readonly all: 1 }) => Promise<A>

interface Listed {
  readonly Id: string
  readonly Mounts?: ReadonlyArray<{ readonly Name?: string; readonly Source?: string; readonly RW?: boolean }> | null
}

interface Container {
  readonly Name: string
  readonly Image: string
  readonly Config: { readonly Image: string }
  readonly State: { readonly Status: string; readonly StartedAt: string }
}

interface Image {
  readonly Created?: string
  readonly RepoDigests?: ReadonlyArray<string> | null
  readonly Descriptor?: { readonly digest: string }
  readonly Config?: { readonly Volumes?: object | null } | null
}

/**
 * Describes the image that an engine has under a name. With `isData`, it prefers the image of the last container that
 * was created from that name and wrote to such a volume or folder.
 */
export async function readNodeImage(
  get: Get,
  name: string,
  isData?: (source: string) => boolean | Promise<boolean>,
): Promise<NodeImage> {
  const writers: Array<Container> = []
  for (const { Id, Mounts } of isData ? await get<ReadonlyArray<Listed>>("/containers/json", { all: 1 }) : []) {
    const matches = await Promise.all((Mounts ?? []).map(({ RW, Name, Source = "" }) => RW && isData?.(Name || Source)))
    if (matches.includes(true)) writers.push(await get<Container>(`/containers/${Id}/json`))
  }
  const [last] = writers
    .filter(({ Config, State }) => State.Status !== "created" && familiarName(Config.Image) === familiarName(name))
    .sort((a, b) => Date.parse(b.State.StartedAt) - Date.parse(a.State.StartedAt))

  const path = `/images/${encodeURIComponent(last?.Image ?? name)}/json`
  const { Config, RepoDigests, Descriptor, Created } = await get<Image>(path)
  // containerd's store forgets the repository of an image whose tag now refers to another one.
  const dangling = last && Descriptor ? [`${repositoryOf(name)}@${Descriptor.digest}`] : []
  return {
    Volumes: Object.keys(Config?.Volumes ?? {}),
    RepoDigests: RepoDigests?.length ? RepoDigests : dangling,
    ...(Created && { Created }),
    ...(last && { Container: last.Name.replace(/^\//, "") }),
  }
}
