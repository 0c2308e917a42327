import type { OpenedRehearsal } from "../open.ts"

type Targeted = Pick<OpenedRehearsal, "stack" | "as" | "runner" | "why" | "isTargetGuessed">

const names = { compose: "a docker compose project", swarm: "a Docker Swarm stack", drydock: "a Drydock stack" }

/** By guessed target, how to choose the likely other one. */
const alternatives = {
  compose: ". To rehearse it on a cluster, pass --as deploy",
  swarm: ". If you run Drydock, pass --as drydock",
  drydock: ". If you run Docker Swarm, pass --as swarm",
}

/** Says what has run the files, and why. */
export function targetSentence({ stack, as, runner, why, isTargetGuessed }: Targeted): string {
  const kind = `${names[as]}${runner === "spec" ? " with the keys of the Compose Specification" : ""}`
  const name = stack.shippedPaths ? "a project for drydock deploy" : kind
  return `The file was rehearsed as ${name}, because ${why}${isTargetGuessed ? alternatives[as] : ""}`
}
