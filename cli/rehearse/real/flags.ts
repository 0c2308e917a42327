import { CliError } from "../../../client/errors.ts"
import { bool, type FlagValues, list, text } from "../../args/flag.ts"

export const realFlags = {
  real: bool("Run the project's real programs on three nodes in privileged containers. Only for files that you trust"),
  engine: text("With --real: the Docker engine for the nodes (default: the local one, whatever DOCKER_HOST says)"),
  "base-image": text("With --real: the image on which the nodes are built (default: Debian 13)"),
  "allow-network": bool("With --real: let the tasks reach this host, your networks and the internet"),
  "env-file": list("With --real: read this file instead of .env"),
  path: list("With --real: what a mounted path becomes, as in 'drydock deploy'"),
  profile: list("With --real: a profile to enable"),
} as const

export type RealFlags = FlagValues<typeof realFlags>

const simulatedFlags = "as baseline fix like managers no-tests offline record registry seed seeds workers".split(" ")

/** Throws CliError for a flag that this kind of rehearsal would ignore. */
export function checkKindOfFlags(isReal: boolean, given: ReadonlySet<string>): void {
  const others = isReal ? simulatedFlags : Object.keys(realFlags)
  const misplaced = others.find((flag) => flag !== "real" && given.has(flag))
  if (misplaced) throw new CliError(`--${misplaced} ${isReal ? "does not work with" : "needs"} --real`)
}
