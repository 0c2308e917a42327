import { familiarName } from "../../core/image-name.ts"
import type { FileOwner } from "../../sim/docker/files/disks.ts"
import type { Host } from "../../sim/world/host.ts"
import type { World } from "../../sim/world/world.ts"
import type { ApiRequest, Happening, Matcher, PastSentence } from "./evidence.ts"

type Of<Type> = Extract<Happening, { readonly type: Type }>

const isOfType = <Type extends Happening["type"]>(happening: Happening, type: Type): happening is Of<Type> =>
  happening.type === type

/** Matches the happenings of one type that pass a test. */
const on =
  <Type extends Happening["type"]>(type: Type, passes: (one: Of<Type>, world: World) => boolean): Matcher =>
  (happening, world) =>
    isOfType(happening, type) && passes(happening, world)

const page = (passes: (one: Of<"page">, world: World) => boolean): Matcher =>
  on("page", (one, world) => one.status < 300 && passes(one, world))

const answers = (port = "", text = ""): Matcher => page((one) => one.port === Number(port) && one.body.includes(text))

/** The votes on a page of the voting app's result. Undefined for any other page. */
const votesIn = (body: string) => /Cats (?<Cats>\d+) : (?<Dogs>\d+) Dogs/.exec(body)?.groups

const isRunning = ({ hosts }: World, name = ""): boolean =>
  hosts.some(({ engine }) => engine.containers().some(({ Name, State }) => Name === name && State.Status === "running"))

const repositoryOf = (image: string): string => familiarName(image).replace(/(:[\w.-]+)?(@.*)?$/, "")

/** Whether a name or an ID means an image of this repository on a host. */
const isImageOf = ({ engine }: Host, image: string, repository = ""): boolean =>
  [image, ...(engine.image(image)?.References ?? [])].some((name) => repositoryOf(name) === repository)

/** Whether a container has looked for a file that is not there, by its name or in its folder. */
function hasMissed({ action, tree, path }: Of<"file">, file: string): boolean {
  const sought = action === "miss" ? file : action === "list" ? file.slice(0, file.lastIndexOf("/")) : undefined
  return path === sought && tree.get(file) === undefined
}

const isVolume = (owner: FileOwner, name = ""): boolean => owner.type === "volume" && owner.name === name

/** Whether a request changes a service. An update begins by reading the spec, which unlike `inspect` and `logs` asks for no defaults. */
function changesService({ method, path, query, command }: ApiRequest): boolean {
  // The first requests of these commands only read.
  if (/\bstack (deploy|up|rm|remove|down|rollback)\b/.test(command)) return true
  if (!/^\/(drydock\/)?(services|stacks)\//.test(path)) return false
  return method !== "GET" || /^(false|0)$/.test(query.get("insertDefaults") ?? "")
}

/** The sentences about what has happened during a step. */
export const pastSentences: ReadonlyArray<PastSentence> = [
  [
    /^the cluster has had a request$/,
    // The timeline reads the past by itself.
    () => [(one) => one.type === "page" || (one.type === "request" && one.path !== "/drydock/sim/history")],
  ],
  [
    /^you have listed the nodes$/,
    () => [
      on(
        "response",
        ({ path, status, command }) => status === 200 && path === "/nodes" && /\bnode (ls|list)\b/.test(command),
      ),
    ],
  ],
  [
    /^the swarm has refused to change a service$/,
    () => [
      on(
        "response",
        (response) => response.status >= 500 && response.host.role === "manager" && changesService(response),
      ),
    ],
  ],
  [
    /^you have listed the history of the image (\S+)$/,
    (name) => [
      on("response", ({ host, path, status }) => {
        const image = /^\/images\/(.+)\/history$/.exec(path)?.[1]
        return status === 200 && image !== undefined && isImageOf(host, decodeURIComponent(image), name)
      }),
    ],
  ],
  [
    /^(\S+) has failed to pull (\S+)$/,
    (name, repository) => [
      on(
        "request",
        ({ host, path, query }) =>
          host.name === name &&
          host.engine.faults.isOffline === true &&
          path === "/images/create" &&
          repositoryOf(query.get("fromImage") ?? "") === repository,
      ),
    ],
  ],

  [
    /^a container of (\S+) has run$/,
    (name) => [
      on(
        "event",
        ({ host, Action, Actor: { Attributes } }) =>
          Action === "die" && Attributes.exitCode === "0" && isImageOf(host, Attributes.image ?? "", name),
      ),
    ],
  ],
  [
    /^(\S+) was killed for its memory$/,
    (name) => [on("event", ({ Action, Actor }) => Action === "oom" && Actor.Attributes.name === name)],
  ],

  [
    /^a container was removed with its file (\S+)$/,
    (file = "") => [on("file", ({ action, tree }) => action === "discard" && tree.get(file)?.type === "file")],
  ],
  [
    /^another container has looked for (\S+) in vain$/,
    (file = "") => [on("file", (use) => use.owner.type === "container" && hasMissed(use, file))],
  ],
  [
    /^a container has read (\S+) from the volume (\S+)$/,
    (file, volume) => [
      on("file", ({ action, owner, path }) => action === "read" && isVolume(owner, volume) && path === `/${file}`),
    ],
  ],
  [
    /^a container on (\S+) has looked for (\S+) in the volume (\S+) in vain$/,
    (name, file, volume) => [
      on("file", (use) => use.host.name === name && isVolume(use.owner, volume) && hasMissed(use, `/${file}`)),
    ],
  ],
  [
    /^a container has read your (\S+) through a bind mount$/,
    (file) => [
      on("file", ({ action, owner, path }) => action === "read" && owner.type === "host" && path.endsWith(`/${file}`)),
    ],
  ],

  [/^port (\d+) answers(?: "(.+)")?$/, (port, text) => [answers(port, text)]],
  [
    /^port (\d+) has answered (\d+) times$/,
    (port, count) => Array.from({ length: Number(count) }, () => answers(port)),
  ],
  [/^the result shows a vote for (Cats|Dogs)$/, (side = "") => [page(({ body }) => Number(votesIn(body)?.[side]) > 0)]],
  [
    /^you have voted for (Cats|Dogs) and then seen the result while (\S+) is stopped$/,
    (side, name) => [
      page(({ body }, world) => body.includes(`You voted for ${side}`) && !isRunning(world, name)),
      page(({ body }, world) => votesIn(body) !== undefined && !isRunning(world, name)),
    ],
  ],
]
