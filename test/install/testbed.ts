import { existsSync, readdirSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

export const root = fileURLToPath(new URL("../..", import.meta.url))

/** Made by tools/install-testbed.sh. */
export const testbed = "/opt/drydock-testbed"

export const isRoot = process.getuid?.() === 0

/** Whether tests that need the testbed must be skipped. On CI they must run. */
export function lacksTestbed(): boolean {
  if (isRoot && existsSync(join(testbed, "host"))) return false
  const reason = "these tests need root, and tools/install-testbed.sh"
  if (process.env.CI === "true") throw new Error(reason)
  process.stderr.write(`skipped: ${reason}\n`)
  return true
}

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
