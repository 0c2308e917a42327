import { joined } from "../../core/counted.ts"
import { hostPathsOf, shownPath } from "../stack/storage.ts"
import { fitsSeveralNodes } from "./conditions.ts"
import type { Rule } from "./rule.ts"

export const needsHostPath: Rule<ReadonlyArray<string>> = {
  id: "needs-host-path",
  severity: "stays-down",
  on: "swarm",
  page: {
    title: "A node may lack a mounted path",
    scenario:
      "`docker stack deploy` copies no files. It expands `./nginx.conf` on your machine, and a node without that path rejects the task.",
    remedy: "Use `configs`, build the files into the image, or give every node the path.",
    example: "services: { app: { image: nginx:1.27, volumes: [ ./site.conf:/etc/nginx/conf.d/default.conf:ro ] } }",
  },
  find(subject) {
    const { service, file } = subject
    const paths = hostPathsOf(service.container)
      .filter((path) => !file.shippedPaths?.includes(path))
      .map((path) => shownPath(path, file.workingDir))
    // Relative paths matter even if only one node fits, since that node is often not the machine that deploys.
    const needed = fitsSeveralNodes(subject) ? paths : paths.filter((path) => path.startsWith("."))
    const isOff = service.mode === "replicated" && service.replicas === 0
    return needed.length === 0 || isOff ? undefined : { level: "note", key: "volumes", facts: needed }
  },
  groupBy: () => "",
  words: (_, group) => ({
    text: `a node rejects the task if it lacks a bind-mounted path of ${joined(
      group.map(({ service, facts }) => `${service} (${facts[0]}${facts.length > 1 ? ", ..." : ""})`),
      "and",
    )}`,
    detail: "docker stack deploy copies no files, and expands a relative path on the machine where you run it",
  }),
}
