import { existsSync } from "node:fs"
import type { Dockerd } from "./dockerd.ts"

/** What tools/real-images.sh makes. */
const names = ["postgres", "traefik", "nginx", "node", "caddy-2.11", "redis", "python", "php"] as const
const archive = (name: (typeof names)[number]): string => `/opt/drydock-testbed/images/${name}.tar`
export const pebbleProgram = "/opt/drydock-testbed/images/pebble"
export const compose5Program = "/opt/drydock-testbed/images/docker-compose"

/** Why the images of real programs cannot be used; undefined if they can. With CI=true, that is an error. */
export function missingRealImages(): string | undefined {
  if ([...names.map(archive), pebbleProgram, compose5Program].every((path) => existsSync(path))) return undefined
  const reason = "the images of real programs are missing: run tools/real-images.sh"
  if (process.env.CI === "true") throw new Error(reason)
  process.stderr.write(`skipped: ${reason}\n`)
  return reason
}

/** Gives an engine the image `real/NAME`. */
export const importRealImage = (engine: Pick<Dockerd, "docker">, name: (typeof names)[number]): Promise<string> =>
  engine.docker("import", archive(name), `real/${name}`)
