import { existsSync, readdirSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { hasRequirement } from "../support/requirement.ts"

export const root = fileURLToPath(new URL("../..", import.meta.url))

/** Made by tools/install-testbed.sh and tools/debian-hosts.sh. */
export const testbed = "/opt/drydock-testbed"

export const isRoot = process.getuid?.() === 0

const lacks = (script: string, made: string): boolean =>
  !hasRequirement(`root and ${script}`, isRoot && existsSync(join(testbed, made)))

/** Whether tests with other package managers and versions of Node must be skipped. On CI they must run. */
export const lacksTestbed = (): boolean => lacks("tools/install-testbed.sh", "dockerode/node_modules")

/** The same for tests that boot Debian or build on its image. */
export const lacksDebianHosts = (): boolean => lacks("tools/debian-hosts.sh", "host")

/** The path of the release's file with this ending. */
export function released(ending: string, folder = process.env.DRYDOCK_RELEASE): string {
  if (folder === undefined) throw new Error("these tests run with npm run test:install")
  const name = readdirSync(folder).find((file) => file.endsWith(ending))
  if (name === undefined) throw new Error(`${folder} has no *${ending}`)
  return join(folder, name)
}

/** A stack with problems. Its image is one that no registry is asked for, since a variable names it. */
export const stack = `services:\n  web:\n    image: nginx:\${TAG}\n`
export const stackEnv = { TAG: "1.27" }
export const report = /\d+ problems? in \d+ scenarios/
