import type { Act } from "../../sim/session/run.ts"

export const stackFile = "docker-stack.yml"
export const stackName = "shop"
/** The editor shows the whole stack, so services that are no longer in the file are removed. */
export const deployLine = `docker stack deploy -d --prune -c ${stackFile} ${stackName}`

/** Whether the editor's stack is still the page's example. A link has no texts, but its first command has deployed the example. */
export function runsExample(acts: ReadonlyArray<Act>, example: string): boolean {
  const last = acts.findLast(
    ({ line }) => / stack (deploy|up|rm|rollback) (?!.*--dry-run)/.test(line) && line.split(" ").includes(stackName),
  )
  return last?.deployed ? last.deployed.texts.join() === example : last?.line === deployLine && last === acts[0]
}
