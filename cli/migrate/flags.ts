import * as Result from "effect/Result"
import { bool, commaList, duration, type FlagValues, list, many, text } from "../args/flag.ts"

const pairs = (form: string, help: string) =>
  many(form, help, (value): Result.Result<readonly [string, string], string> => {
    const [, name, given] = /^([^=]+)=(.+)$/.exec(value) ?? []
    return name && given ? Result.succeed([name, given]) : Result.fail(`it is ${form}`)
  })

/** The flags that affect the plan. */
export const planFlags = {
  "any-host": commaList("Services whose volumes and host ports may be on any host"),
  context: text("Docker context of a manager (default: the current one)"),
  daemon: text("Address or context of the Drydock daemon on that host (default: its socket beside the engine's)"),
  "default-addr-pool": text("Address pool of the new swarm (default: a free one)"),
  "discard-anonymous-volumes": bool("Accept that anonymous volumes start empty"),
  "env-file": list("Environment file of a compose project"),
  "new-subnets": bool("Accept that networks with a fixed subnet get another"),
  node: pairs("NAME=ENGINE[,DAEMON]", "Addresses or contexts of a host (default: the context with its name)"),
  profile: list("Profile of a compose project"),
  "project-name": text("Name of a compose project", { short: "p" }),
  secret: pairs("NAME=FILE", "Take a secret from a file"),
  ssh: text("Reach the other hosts through ssh, as this user"),
  "start-first": commaList("Services that may run twice for a while although they write to a volume"),
  "stop-first": commaList("Services that must never run twice"),
  "with-registry-auth": bool("Send registry authentication details to the new swarm"),
}

export const migrateFlags = {
  ...planFlags,
  back: bool("Undo the migration"),
  "dry-run": bool("Only check, and show the plan"),
  finish: bool("Also leave the old swarm, after which there is no way back"),
  "helper-image": text("Image with sh, sleep and cat, through which secrets are read", { initial: "busybox:latest" }),
  settle: duration("Time that new tasks run before they get requests, and old ones after (default 5s)"),
  state: text("File for the plan and the finished steps", { initial: "drydock-migration.json" }),
  timeout: duration("Maximum time to wait for a service or a host (default 5m0s)"),
  until: text("Pause after this stack"),
  yes: bool("Do not ask", { short: "y" }),
}
export type MigrateFlags = FlagValues<typeof migrateFlags>
