import { hostPathsOf, pathName } from "../stack/storage.ts"
import { listed } from "../words.ts"
import { fitsSeveralNodes } from "./conditions.ts"
import type { Rule } from "./rule.ts"

export const needsHostPath: Rule<ReadonlyArray<string>> = {
  id: "needs-host-path",
  page: {
    title: "A service needs files that not every node may have",
    scenario:
      "`docker stack deploy` copies no files: `./nginx.conf` becomes a path that is looked for on the task's node. A node without it rejects the task, and one with an old copy runs with that. What hosts have is unknown, so this is a note.",
    remedy:
      "Put files into `configs` or into the image. Otherwise give every node the path, or bind the service to one that has it.",
    example: `
services:
  app:
    image: nginx:1.27
    volumes: ["./site.conf:/etc/nginx/conf.d/default.conf:ro"]`,
    atHome: ["docker service ps --no-trunc try_app   # bind source path does not exist"],
  },
  find(subject) {
    const { service } = subject
    const paths = hostPathsOf(service.container)
    const isOff = service.mode === "replicated" && service.replicas === 0
    return paths.length === 0 || isOff || !fitsSeveralNodes(subject)
      ? undefined
      : { level: "note", key: "volumes", facts: paths.map(pathName) }
  },
  groupBy: () => "",
  words: (_, group) => ({
    text: `every node has to have the paths that are mounted in ${listed(
      group.map(({ service, facts }) => `${service} (${facts[0]}${facts.length > 1 ? ", ..." : ""})`),
      "and",
    )}`,
    detail: "one that lacks a path rejects the task: docker stack deploy copies only configs and secrets",
  }),
}
