import { repositoryOf } from "../../core/image-name.ts"
import { commandOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { boundData, hasOwnSettings, mountName } from "../stack/storage.ts"
import type { Rule } from "./rule.ts"

export const spreadData: Rule<string> = {
  id: "spread-data",
  page: {
    title: "Data is spread over the nodes",
    scenario:
      "A local volume is another one on each node. What one replica stores, such as an upload, the others do not have, and it stays behind when the replica moves. Replicas of a database without a volume are as many databases, too.",
    remedy:
      "Use storage that all nodes share, or one replica that is bound to its node. Either way the data has to be moved, so no change is proposed. For a cache, name the service under `stateless`.",
    example: `
services:
  app:
    image: wordpress:6
    ports: ["8080:80"]
    volumes: ["data:/var/www/html"]
    deploy: { replicas: 2 }
volumes: { data: {} }`,
    atHome: [
      "docker run --rm -v try_data:/data busybox touch /data/upload   # on one node",
      "docker run --rm -v try_data:/data busybox ls /data/upload      # on the other",
    ],
  },
  find({ service, outcomes: [started] }) {
    const { name, mode, known, data, spec, container } = service
    if (hasSeparateCopies(service)) return { level: "problem", key: "deploy.replicas", facts: "" }
    const folder = mode === "global" && known.data !== undefined ? boundData(container) : undefined
    const mount = data.find(
      ({ kind, source, isPerReplica }) => (kind === "local" || source === folder) && !isPerReplica,
    )
    const nodes = Object.values(started?.placed ?? {}).filter((services) => services.includes(name))
    // An agent on every node is meant to keep what concerns its node.
    const isBalanced =
      mode === "replicated" ||
      known.data !== undefined ||
      known.state === "own" ||
      spec.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode !== "host")
    if (mount === undefined || nodes.length < 2 || !isBalanced || known.state === "replicated") return undefined
    return { level: "problem", key: "volumes", facts: mount.source }
  },
  endangersData: true,
  words: ({ service, facts }) =>
    facts === ""
      ? {
          text: `each replica of ${service} has data of its own, and a connection goes to any of them`,
          detail: "what is written to one, the others do not have",
        }
      : {
          text: `the data of ${service} is spread over its nodes, and lost with them: each has its own ${mountName(facts)}`,
          detail: "no change of this file alone mends it: the data has to move to storage that all nodes share",
        },
}

/** Several of a well-known database behind one name, with nothing in the file that joins them or tells them apart. */
function hasSeparateCopies({ name, mode, replicas, known, state, container, spec }: ServiceProfile): boolean {
  const said = [name, commandOf(container), container.Hostname, ...(container.Env ?? [])].join(" ")
  return (
    mode === "replicated" &&
    replicas > 1 &&
    state === "stateful" &&
    known.state === "own" &&
    /^(postgres|mysql|mariadb|mongo|redis)$/.test(repositoryOf(container.Image ?? "")) &&
    (container.Mounts ?? []).length === 0 &&
    !hasOwnSettings(container) &&
    spec.EndpointSpec?.Mode !== "dnsrr" &&
    !/repl|slave|cluster|sentinel|shard|wsrep|\{\{/i.test(said)
  )
}
