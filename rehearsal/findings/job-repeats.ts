import { commandOf } from "../../core/model/container-texts.ts"
import { modeOf } from "../../core/model/index.ts"
import { runsClient } from "../stack/known-images.ts"
import { isJob } from "../stack/profile.ts"
import { runsOnce } from "../stack/roles.ts"
import { namesOf, type Rule } from "./rule.ts"

export const jobRepeats: Rule<null> = {
  id: "job-repeats",
  severity: "stays-down",
  explainsFailedStart: true,
  page: {
    title: "A job runs again and again",
    scenario:
      "A swarm's default policy, and `restart: always`, also restart a container that has exited with 0. The name or command suggests a job, so this is a note.",
    remedy: "`mode: replicated-job`, or the policy `on-failure`.",
    example: "services: { app-migrate: { image: busybox, command: echo migrated } }",
  },
  find({ service: { name, mode, spec, container, replicas, restarts, source }, as }) {
    const isLimited = as !== "compose" && (spec.TaskTemplate.RestartPolicy?.MaxAttempts || isJob(spec))
    const isRestarted = restarts === "any" && !isLimited && (replicas > 0 || modeOf(spec) === "global")
    const stays = /\b(sleep|tail|while|cron\w*)\b[^;&]*(; *done\W*)?$/.test(commandOf(container))
    return mode === "job" && isRestarted && (source.isAwaited || ((runsOnce(name) || runsClient(container)) && !stays))
      ? {
          level: source.isAwaited ? "problem" : "note",
          key: as === "compose" ? "restart" : "deploy.restart_policy",
          facts: null,
        }
      : undefined
  },
  groupBy: () => "",
  words: ({ level }, group) => ({
    text: `${namesOf(group)} will run again and again${level === "note" ? ", if it is a job that exits" : ", so it never counts as completed"}`,
    detail: "its restart policy also restarts a container that has exited with 0",
  }),
}
