import * as Result from "effect/Result"
import { player } from "../../rehearsal/job.ts"
import { type OpenedRehearsal, type OpenOptions, openRehearsal } from "../../rehearsal/open.ts"

/** A stack in a checkout that has no other file. */
export const opened = (text: string, options: OpenOptions = {}, name = "stack.yml"): OpenedRehearsal =>
  openRehearsal(name, {
    ...options,
    readFile: (path) =>
      path === name ? Result.succeed(Buffer.from(text)) : Result.fail(`open ${path}: no such file or directory`),
  })

export const small = { managers: 1, workers: 2 }
export const optionsOf = (text: string, options: OpenOptions = small, name?: string) => ({
  ...opened(text, options, name),
  seed: 1,
  player,
})
export const app = (keys: string, rest = ""): string =>
  `services: { app: { ${keys} } }\nvolumes: { data: {}, cache: {}, nas: { driver: nfs } }\n${rest}`

export const on = (constraint: string): string => `deploy: { placement: { constraints: [${constraint}] } }`
