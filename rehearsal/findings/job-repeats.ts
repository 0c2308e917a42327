import { modeOf } from "../../core/model/index.ts"
import { commandOf } from "../stack/known-images.ts"
import { isJob } from "../stack/profile.ts"
import { runsOnce } from "../stack/roles.ts"
import { namesOf, type Rule } from "./rule.ts"

export const jobRepeats: Rule<null> = {
  id: "job-repeats",
  page: {
    title: "A job is run again and again",
    scenario:
      "A swarm ignores `restart:`, and starts a task that has ended with 0 again after five seconds. Only its name says that a service is meant to end, so this is a note.",
    remedy: "`mode: replicated-job`, or `restart_policy: { condition: on-failure }`.",
    example: `
services:
  app-migrate:
    image: busybox
    command: echo migrated`,
    atHome: ["docker service ps try_app-migrate"],
  },
  find({ service: { name, mode, spec, container, replicas } }) {
    const { Condition = "any", MaxAttempts } = spec.TaskTemplate.RestartPolicy ?? {}
    const isRestarted =
      Condition === "any" && !MaxAttempts && !isJob(spec) && (replicas > 0 || modeOf(spec) === "global")
    const stays = /\b(sleep|tail|while|cron\w*)\b/.test(commandOf(container))
    return mode === "job" && isRestarted && runsOnce(name) && !stays
      ? { level: "note", key: "deploy.restart_policy", facts: null }
      : undefined
  },
  groupBy: () => "",
  words: (_, group) => ({
    text: `if ${namesOf(group)} ${group.length > 1 ? "are meant to end, they are" : "is meant to end, it is"} run again and again`,
    detail: "the default, condition: any, also replaces tasks that have ended with 0",
  }),
}
