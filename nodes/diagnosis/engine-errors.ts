/* Known errors of Docker and of registries. They choose the advice, but no part of their text goes into it. */

import { isOfProject } from "../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { namespaceLabel } from "../../core/model/stack.ts"
import { refusedLogin } from "../../core/registry-errors.ts"
import type { Suspect } from "./rollback.ts"

export interface KnownError {
  /** The part of the spec that causes the error, or "host" if any spec would fail there. */
  readonly blames: Suspect | "host"
  readonly advice: (host: string, spec?: ServiceSpec) => string
}

/**
 * The command that sends the user's login for this service. Several commands print the advice, so it has to name the
 * right one.
 */
function commandWithLogin(spec: ServiceSpec | undefined): string {
  if (isOfProject(spec?.Labels)) return "'drydock deploy' again"
  if (spec?.Labels?.[namespaceLabel]) return "'drydock stack deploy --with-registry-auth'"
  return "'drydock service update --with-registry-auth'"
}

export const loginAdvice = (spec: ServiceSpec | undefined): string =>
  `run 'docker login'. Then run ${commandWithLogin(spec)}`

/** The known errors. The first that matches counts, because the engine wraps a precise error in general ones. */
const knownErrors: ReadonlyArray<readonly [RegExp, KnownError["blames"], KnownError["advice"]]> = [
  // The leader rejects such a task itself, while the old one keeps running.
  [/cannot hold the new task \(insufficient resources/, "placement", () => "lower deploy.resources.reservations"],
  // A paused node is refused before its capacity is looked at, but only a lack of capacity rejects a task in this way.
  [
    /cannot hold the new task \(1 node not available/,
    "placement",
    (host) =>
      `make ${host} active, because it has the data. Then lower deploy.resources.reservations. If a host port is taken, free that`,
  ],
  [/cannot hold the new task/, "placement", (host) => `free what the new task needs on ${host}, which has its data`],
  [
    /no space left/i,
    "host",
    (host) => `free space in Docker's folder on ${host}: delete old images or logs, but no volumes`,
  ],
  [
    /source path does not exist/,
    "mounts",
    (host) => `create that path on ${host}. If it is wrong, correct it under volumes`,
  ],
  [
    /port is already allocated|address already in use/,
    "ports",
    (host) => `stop what holds that port on ${host} (ss -lntup names it). Or publish another`,
  ],
  [/no matching manifest|exec format error/, "image", () => "build the image for the platform of your nodes"],
  [
    /exec: |executable file not found/,
    "container",
    () => "correct command or entrypoint: the image must have that program, and it must be executable",
  ],
  [/unable to find (user|group)/, "container", () => "set user to a number or to a name that the image has"],
  [
    /failed to mount|error while mounting/,
    "mounts",
    (host) => `check the volume's driver_opts, and that ${host} reaches its server`,
  ],
  [
    new RegExp(refusedLogin),
    "image",
    (_, spec) => `the login has probably expired: ${loginAdvice(spec)}. If it has not, check the image's name`,
  ],
  [
    /toomanyrequests|429 Too Many Requests|pull rate limit/,
    "image",
    (_, spec) => `log in to the registry and run ${commandWithLogin(spec)}. Or wait until its rate limit ends`,
  ],
  [
    /access denied|unauthorized|401 Unauthorized|no basic auth|error from registry: .*(denied|authentication required)/,
    "image",
    (_, spec) => `check the image's name. If it is private, log in and run ${commandWithLogin(spec)}`,
  ],
  [
    /addresses may be exhausted/,
    "container",
    () => "run fewer tasks on its networks. Or create them again with larger subnets",
  ],
  [
    /\b50[0234] (Internal Server|Bad Gateway|Service Unavailable|Gateway Time)/,
    "container",
    () => "wait until that server works again",
  ],
  [/x509: /, "image", (host) => `make Docker on ${host} trust the registry's certificate`],
  [
    /dial tcp|Client\.Timeout|no such host/,
    "container",
    (host) => `check that this server is up, and that ${host} can reach it`,
  ],
  [
    /ip6?tables|nftables|IP tables/i,
    "host",
    (host) => `restart Docker on ${host}, which restores the rules that a reload of the firewall removes`,
  ],
  [
    /unable to retrieve OCI runtime error|runc did not terminate/,
    "host",
    (host) => `repair runc on ${host}: it fails before it starts a container`,
  ],
  [
    /input\/output error|too many open files|cannot allocate memory/i,
    "host",
    (host) => `check the kernel's log on ${host}. Then restart Docker there`,
  ],
]

export function knownErrorOf(text: string): KnownError | undefined {
  const [, blames, advice] = knownErrors.find(([pattern]) => pattern.test(text)) ?? []
  return blames && advice && { blames, advice }
}
