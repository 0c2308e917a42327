import { isWhole } from "../outcome.ts"
import { startsFirst } from "../stack/profile.ts"
import { type Rule, seenIn } from "./rule.ts"
import { stopFirst } from "./updates.ts"

export const updateHangs: Rule<{ readonly reason: string; readonly cluster: string | undefined }> = {
  id: "update-hangs",
  page: {
    title: "An update never completes",
    scenario:
      "With `order: start-first` the new task needs a place while the old one holds its own: a port of the host, the one place of `max_replicas_per_node`, or reserved memory. It stays pending, which is no failure, so nothing rolls back. Unless you say which cluster you have, this is also played on smaller ones.",
    remedy: "`order: stop-first`, or keep a node free for it and say so under `cluster`.",
    example: `
services:
  app:
    image: nginx:1.27
    ports: [{ target: 80, published: 8080, mode: host }]
    deploy: { mode: global, update_config: { order: start-first } }`,
    atHome: ["docker service update --detach --force try_app", "docker service ps --no-trunc try_app"],
  },
  find(subject) {
    const { service } = subject
    const key = "deploy.update_config.order"
    const waiting = (kind: "update" | "tight update") =>
      seenIn(subject, [kind], (own, { release }) => release === "good" && own.waiting !== undefined && isWhole(own))
    const seen = waiting("update") ?? waiting("tight update")
    if (seen === undefined) {
      // The scheduler does not know of ports on the host's network: there the new task fails instead of waiting.
      const collides = service.hasHostNetwork && service.isServer && service.mode === "global" && startsFirst(service)
      const facts = { reason: "on the host's network the old task holds the port", cluster: undefined }
      return collides ? { level: "problem", key, facts, proposal: stopFirst(service) } : undefined
    }
    const facts = { reason: seen.worst.waiting ?? "", cluster: seen.scenario.cluster?.name }
    const { outcomes } = seen
    if (facts.cluster === undefined) return { level: "problem", key, outcomes, facts, proposal: stopFirst(service) }
    // Both the number and the size of the nodes would be guesses.
    if (facts.reason.includes("insufficient resources")) return { level: "note", key, outcomes, facts }
    const caveat = "only if no node is free for one task more; if one is, describe your nodes under cluster instead"
    return { level: "problem", key, outcomes, facts, proposal: { ...stopFirst(service), caveat } }
  },
  spoilsUpdates: true,
  words: ({ service, level, facts: { reason, cluster } }) => ({
    text: `every update of ${service} waits forever${cluster ? ` on ${cluster}` : ""}${level === "note" ? ", unless nodes are larger than assumed" : ""}: with start-first there is no place for the new task`,
    detail: reason,
  }),
}
