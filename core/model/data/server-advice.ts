// Advice for a container that waits for a database's server. The leader and the nodes give the same.

import { shellWord } from "../../shell-word.ts"
import { descope } from "../stack.ts"

/** Advice for a service with an unknown image, which may have the mount only for a socket or for backups. */
export const readOnlyAdvice = "if this service is no database, make its mount read-only (:ro)"

/** Advice for a job that waits for a database of its own project. */
export function stopAndStartAdvice(project: string, service: string): string {
  const name = descope(project, service)
  return `stop that database with 'drydock compose stop ${shellWord(name)}'. Then, once this job has finished, run 'drydock compose start ${shellWord(name)}'`
}
