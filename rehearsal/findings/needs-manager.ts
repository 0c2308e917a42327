import { repositoryOf } from "../../core/image-name.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { asksElsewhere, isTraefik, providersOf } from "../stack/traefik.ts"
import { edit, type Rule } from "./rule.ts"

export const needsManager: Rule<null> = {
  id: "needs-manager",
  page: {
    title: "A service that asks about the swarm can land on a worker",
    scenario:
      'Traefik, swarm-cronjob and the like list services through the socket of their own node. A worker answers "This node is not a swarm manager": the task runs, and does nothing.',
    remedy: "The constraint `node.role == manager`.",
    example: `
services:
  app:
    image: traefik:v3.1
    command: --providers.swarm
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]`,
    atHome: ["docker service update --constraint-add node.role==worker try_app", "docker service logs try_app"],
  },
  find({ service, nodes }) {
    const { container, spec } = service
    const { Constraints = [] } = spec.TaskTemplate.Placement ?? {}
    // A label or a name may well be a manager's.
    const mayBeAnywhere = Constraints.every((text) => /^\s*node\.platform/i.test(text))
    const hasSocket = container.Mounts?.some(({ Source }) => Source?.endsWith("docker.sock"))
    if (!mayBeAnywhere || !hasSocket || !asksAboutSwarm(container) || nodes.every(({ role }) => role === "manager"))
      return undefined
    // On every node, a tool's agents ask about that node.
    if (service.mode === "global" && !isTraefik(container)) return undefined
    const edits = [edit(service, "deploy.placement.constraints", ["node.role == manager"])]
    const needsOwnNode = service.hasHostPort || Boolean(spec.TaskTemplate.Placement?.MaxReplicas)
    const onlyIf = [
      ...(service.mode === "global" ? ["workers need none of its tasks"] : []),
      ...(service.hasHostPort || service.hasHostNetwork ? ["your clients come in at managers"] : []),
      ...(service.hasReservations || (needsOwnNode && service.replicas > 1)
        ? ["your managers have places for all its tasks"]
        : []),
    ]
    return { level: "problem", key: "deploy.placement", facts: null, proposal: { edits, onlyIf } }
  },
  words: ({ service }) => ({
    text: `${service} does nothing when it lands on a worker`,
    detail: "it asks its node's engine about the swarm, which only managers know",
  }),
}

const swarmTools = /(^|\/)(swarm-cronjob|shepherd|gantry|visualizer|docker-flow-swarm-listener|swarmpit|swarm-cd)$/

const asksAboutSwarm = (container: ContainerSpec): boolean =>
  isTraefik(container)
    ? providersOf(container).services && !asksElsewhere(container)
    : swarmTools.test(repositoryOf(container.Image ?? ""))
