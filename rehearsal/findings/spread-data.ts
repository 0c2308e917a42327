import { joined } from "../../core/counted.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { isStore } from "../stack/roles.ts"
import { boundData, hasOwnSettings, mountName } from "../stack/storage.ts"
import { ifLocal, namesOf, type Rule } from "./rule.ts"

export const spreadData: Rule<string> = {
  id: "spread-data",
  severity: "loses-data",
  page: {
    title: "Each replica has different data",
    scenario:
      "Each node has its own copy of a local volume, so replicas do not see each other's uploads. Replicas of a database are separate databases.",
    remedy:
      "Run one pinned replica. Uploads can be shared between nodes; the files of a database cannot. For a cache, list the service under `stateless`.",
    example:
      "services: { app: { image: wordpress:6, ports: [ 8080:80 ], volumes: [ data:/var/www/html ], deploy: { replicas: 2 } } }, volumes: { data: {} }",
  },
  find({ service, outcomes: [started] }) {
    const { name, mode, known, data, spec, container } = service
    if (hasSeparateCopies(service)) return { level: "problem", key: "deploy.replicas", facts: "" }
    const folder = mode === "global" && known.data !== undefined ? boundData(container) : undefined
    const mount = data.find(
      ({ kind, source, isPerReplica }) => (kind === "local" || source === folder) && !isPerReplica,
    )
    const nodes = Object.values(started?.placed ?? {}).filter((services) => services.includes(name))
    // A global agent is meant to keep its own data on each node, unlike a database or a load-balanced service.
    const isBalanced =
      mode === "replicated" ||
      known.data !== undefined ||
      known.state === "own" ||
      spec.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode !== "host")
    if (mount === undefined || nodes.length < 2 || !isBalanced || known.state === "replicated") return undefined
    // Empty facts suppress the advice to use shared storage, which two database servers would corrupt.
    const facts = known.state === "own" || (!known.state && isStore(name, container)) ? "" : mount.source
    return { level: "problem", key: "volumes", facts, ...ifLocal(service, mount.source) }
  },
  endangersData: true,
  groupBy: (source) => String(source === ""),
  words: ({ facts }, group) => ({
    text: `each replica of ${namesOf(group)} has its own data, and a request can go to any of them`,
    detail:
      facts === ""
        ? "run one replica, or set up replication: such servers cannot share a data folder"
        : `each node has its own ${joined(
            group.map((one) => mountName(one.facts)),
            "and",
          )}: move the data to shared storage`,
  }),
}

/**
 * Whether there are several replicas of a well-known database behind one name, with nothing in the file that joins them
 * or tells them apart.
 */
function hasSeparateCopies({ name, mode, replicas, known, state, container, spec }: ServiceProfile): boolean {
  const said = [name, commandOf(container), container.Hostname, ...(container.Env ?? [])].join(" ")
  return (
    mode === "replicated" &&
    replicas > 1 &&
    state === "stateful" &&
    known.state === "own" &&
    known.portVariable !== undefined &&
    (container.Mounts ?? []).length === 0 &&
    !hasOwnSettings(container) &&
    spec.EndpointSpec?.Mode !== "dnsrr" &&
    !/repl|slave|cluster|sentinel|shard|wsrep|\{\{/i.test(said)
  )
}
