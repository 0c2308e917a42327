// Generates small compose projects, as plain data.
import fc from "fast-check"

/** A source that starts with a dot is a path of the project. Without a source, the volume is anonymous. */
export const mountKinds = {
  named: { source: "data", target: "/data" },
  aboveImageVolume: { source: "db", target: "/var/lib/db" },
  device: { source: "device", target: "/device" },
  anonymous: { source: "", target: "/state" },
  dependencies: { source: "", target: "/site/node_modules" },
  folder: { source: "./site", target: "/site" },
  innerFolder: { source: "./site/uploads", target: "/uploads" },
  missingInnerFolder: { source: "./site/logs", target: "/logs" },
  wholeProject: { source: ".", target: "/project" },
  file: { source: "./app.conf", target: "/etc/app.conf" },
  missingFolder: { source: "./missing", target: "/missing" },
  emptyFolder: { source: "./empty", target: "/empty" },
  localData: { source: "./local", target: "/local" },
  absoluteFolder: { source: "$HOST_FOLDER", target: "/host" },
} as const
export type MountKind = keyof typeof mountKinds

export const imageVolume = "/var/lib/db/data"

/** Dockerfile instructions on top of busybox. */
export const images = {
  plain: [],
  volume: [`VOLUME ${imageVolume}`],
  user: ["USER app"],
} as const

export interface Mount {
  readonly kind: MountKind
  /** All but the first are mounted writable. */
  readonly use: "read-only" | "unwritten" | "written" | "written later"
}

export interface Service {
  readonly name: string
  readonly image: keyof typeof images
  readonly user: string | undefined
  readonly restart: "no" | "always" | "unless-stopped" | "on-failure" | undefined
  readonly health: "localhost" | "own name" | "failing" | undefined
  readonly replicas: number
  readonly mounts: ReadonlyArray<Mount>
  readonly variable: string
  readonly hasSecret: boolean
}

/** A service that exits with 0, and that `app` depends on. */
export interface Script {
  readonly restart: "no" | "on-failure" | undefined
  readonly condition: "service_started" | "service_completed_successfully"
}

/**
 * What ties `app` to a proxy. "socket": the proxy reads the engine's containers. The others put it on the host's
 * network, where it reaches a port that `app` publishes on 127.0.0.1 or on all addresses.
 */
export type Proxy = "socket" | "loopback port" | "published port"

/** They are drawn apart from the rest, so that a new one changes no other part of a sample. */
export interface Extras {
  readonly proxy?: Proxy | undefined
  /** `app` has a Dockerfile. */
  readonly isBuilt?: boolean
  /** `app` and `db` write to one named volume. */
  readonly sharesVolume?: boolean
  /** A container is started on the project's network, from the host of `app`. */
  readonly hasStandalone?: boolean
}

export interface Project extends Extras {
  readonly name: string
  /** `app`, and perhaps `db`. */
  readonly services: ReadonlyArray<Service>
  readonly appDependsOnDb: boolean
  readonly script: Script | undefined
  readonly git: "committed" | "nothing committed" | "no repository"
  /** The client can inspect a local image. Only the nodes see a pulled one. */
  readonly images: "local" | "pulled"
  /** Whether the user asks to upload the files that git ignores. */
  readonly uploadsLocalData: boolean
  /** Of one more file in ./site. */
  readonly oddName: string
}

/** Repeat a value to make it more likely. */
const pick = <const A>(...values: ReadonlyArray<A>): fc.Arbitrary<A> => fc.constantFrom(...values)

const rarely = <A>(rare: fc.Arbitrary<A>, usual: fc.Arbitrary<A>, oneIn: number): fc.Arbitrary<A> =>
  fc.oneof({ arbitrary: usual, weight: oneIn - 1 }, { arbitrary: rare, weight: 1 })

const anyKind = pick(...Object.keys(mountKinds).filter((key): key is MountKind => key in mountKinds))

const mounts: fc.Arbitrary<Mount> = fc.record({
  // The two services should often share a path, or have one inside the other's.
  kind: rarely(pick("folder", "folder", "innerFolder"), anyKind, 3),
  use: pick("read-only", "unwritten", "written", "written", "written", "written later"),
})

/** A valid placeholder such as {{.Task.Slot}} is a feature of the cluster, so these cannot form one. */
const braces = pick("{{1}}", "{{ name }}", "{{.Nope}}", '{{"a"}}', "{{", "}}", "{{/* a */}}", " {{- 1}}")
const punctuation = pick("word", "$HOME", "$", "a=b", " ", "\n", '"', "'", "`", "\\", "#", "%s", "é☃", "007")
const variables = fc.array(rarely<string>(braces, punctuation, 4), { maxLength: 3 }).map((parts) => parts.join(""))

const servicesNamed = (name: string): fc.Arbitrary<Service> =>
  fc.record({
    name: fc.constant(name),
    image: pick("plain", "plain", "volume", "volume", "user"),
    user: pick(undefined, undefined, undefined, "1000:1000", "app", "999"),
    restart: pick(undefined, "no", "always", "unless-stopped", "on-failure"),
    health: rarely<Service["health"]>(pick("failing"), pick(undefined, undefined, "localhost", "own name"), 60),
    replicas: rarely<number>(pick(2), pick(1), 6),
    mounts: fc
      .uniqueArray(mounts, { minLength: 1, maxLength: 3, selector: ({ kind }) => kind })
      .map((all) => all.map(writableIfAnonymous)),
    variable: variables,
    hasSecret: rarely<boolean>(pick(true), pick(false), 6),
  })

/** Docker cannot mount an anonymous volume read-only. */
const writableIfAnonymous = (mount: Mount): Mount =>
  mount.use === "read-only" && mountKinds[mount.kind].source === "" ? { ...mount, use: "written" } : mount

const scripts: fc.Arbitrary<Script> = fc.record({
  restart: pick(undefined, undefined, "no", "on-failure"),
  condition: pick("service_started", "service_completed_successfully"),
})

const anyProjects: fc.Arbitrary<Omit<Project, "name">> = fc.record({
  services: fc.oneof(fc.tuple(servicesNamed("app")), fc.tuple(servicesNamed("app"), servicesNamed("db"))),
  appDependsOnDb: fc.boolean(),
  script: rarely<Script | undefined>(scripts, pick(undefined), 5),
  git: pick("committed", "committed", "committed", "committed", "nothing committed", "no repository"),
  images: pick("pulled", "pulled", "local"),
  uploadsLocalData: pick(false, false, false, true),
  oddName: pick("a b é", ".wh.note", ".hidden", "-n", "{{1}}", "long".repeat(40)),
})

/** A refused project compares nothing, so most projects avoid the two most common refusals. */
export const projects: fc.Arbitrary<Omit<Project, "name">> = fc
  .tuple(anyProjects, pick(true, true, true, false))
  .map(([project, avoids]) => (avoids ? { ...project, services: project.services.map(avoidRefusals) } : project))

/** These are replicas that share a volume, and a missing folder that is mounted read-only. */
function avoidRefusals(service: Service): Service {
  const forReplicas: ReadonlyArray<MountKind> = ["anonymous", "dependencies", "folder", "wholeProject", "file"]
  const mounts = service.mounts.map(({ kind, use }): Mount => {
    if (service.replicas > 1 && !forReplicas.includes(kind)) return { kind: "folder", use }
    return { kind, use: kind.startsWith("missing") && use === "read-only" ? "unwritten" : use }
  })
  return { ...service, mounts: [...new Map(mounts.map((mount) => [mount.kind, mount])).values()] }
}

const extras: fc.Arbitrary<Extras> = fc.record({
  proxy: pick(undefined, undefined, "socket", "loopback port", "published port"),
  isBuilt: pick(false, false, true),
  sharesVolume: fc.boolean(),
})

/** Named p1, p2 and so on. A project depends on the seed and its number, but not on the count. */
export function sampleProjects(seed: number, count: number): ReadonlyArray<Project> {
  const options = { seed, numRuns: count, unbiased: true }
  const more = fc.sample(extras, options)
  return fc
    .sample(projects, options)
    .map((project, index) => withExtras({ name: `p${index + 1}`, ...project }, more[index]))
}

function withExtras(project: Project, { proxy, isBuilt = false, sharesVolume }: Extras = {}): Project {
  const { services } = project
  // Under compose, two replicas cannot publish one port.
  const isSingle = services[0]?.replicas === 1
  const canShare = sharesVolume === true && isSingle && services.length > 1
  const sharing = (service: Service): Service => ({
    ...service,
    mounts: [...service.mounts.filter(({ kind }) => kind !== "named"), { kind: "named", use: "written" }],
  })
  return {
    ...project,
    services: canShare ? services.map(sharing) : services,
    proxy: isSingle || proxy === "socket" ? proxy : undefined,
    isBuilt,
    sharesVolume: canShare,
    hasStandalone: true,
  }
}

/** The port on which `app` is published. The projects of a batch share their hosts. */
export const portOf = ({ name }: Project): number => 20_000 + Number(name.replace(/\D/g, ""))

export const hasMount = (services: ReadonlyArray<Service>, kind: MountKind): boolean =>
  services.some((service) => service.mounts.some((mount) => mount.kind === kind))

/** "app" for "app.1". */
export const serviceOf = (replica: string): string => replica.replace(/\..*/, "")
