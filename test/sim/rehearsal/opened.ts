import * as Result from "effect/Result"
import { type OpenedRehearsal, type OpenOptions, openRehearsal } from "../../../sim/rehearsal/open.ts"

/** A stack in a checkout that has no other file. */
export const opened = (text: string, options: OpenOptions = {}): OpenedRehearsal =>
  openRehearsal("stack.yml", {
    ...options,
    readFile: (path) =>
      path === "stack.yml" ? Result.succeed(Buffer.from(text)) : Result.fail(`open ${path}: no such file or directory`),
  })
