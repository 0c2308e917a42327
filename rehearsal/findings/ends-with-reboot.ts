import { isWhole } from "../outcome.ts"
import { endsWithError } from "../stack/roles.ts"
import { edit, loss, namesOf, type Rule, seenIn } from "./rule.ts"

export const endsWithReboot: Rule<null> = {
  id: "ends-with-reboot",
  page: {
    title: "A planned reboot ends a service for good",
    scenario:
      "A host is shut down in good order. The container is asked to stop and ends with 0, so its task is complete, and `condition: on-failure` does not replace it. That happens if the host stops the container before the daemon; with Drydock also if the host is back before the managers miss it. Otherwise the task is replaced, as is one whose program ends with another code; where the file shows that, as for a JVM, this is a note.",
    remedy: "`condition: any`, which is the default.",
    example: `
services:
  app:
    image: nginx:1.27
    ports: ["8080:80"]
    deploy: { restart_policy: { condition: on-failure } }`,
    atHome: [
      "docker stop $(docker ps -qf name=try_app)   # on the node of the task",
      "docker service ps --no-trunc try_app",
    ],
  },
  find(subject) {
    const { service } = subject
    const seen = seenIn(subject, ["node rebooted"], (own) => !isWhole(own))
    if (seen === undefined || service.spec.TaskTemplate.RestartPolicy?.Condition !== "on-failure") return undefined
    const key = "deploy.restart_policy.condition"
    if (endsWithError(service.name, service.container))
      return { level: "note", key, outcomes: seen.outcomes, facts: null }
    if (service.mayBeJob) return { level: "note", isDoubtful: true, key, outcomes: seen.outcomes, facts: null }
    const onlyIf = service.isServer ? [] : ["it is meant to run all the time"]
    return {
      level: "problem",
      key,
      outcomes: seen.outcomes,
      facts: null,
      proposal: { edits: [edit(service, key, "any")], onlyIf },
    }
  },
  harm: loss,
  groupBy: () => "",
  words: ({ isDoubtful }, group) => ({
    text: `tasks of ${namesOf(group)} may not come back after a planned reboot${isDoubtful ? ", which matters unless they are meant to end" : ""}`,
    detail:
      "if the managers hear that it has ended with 0, the task is complete, and on-failure does not start it again; if they miss the node or the container first, it is replaced",
  }),
}
