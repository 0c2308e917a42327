import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { knownOf } from "../stack/known-images.ts"
import { asksElsewhere, isTraefik, providersOf } from "../stack/traefik.ts"
import { edit, namesOf, type Rule } from "./rule.ts"

export const needsManager: Rule<null> = {
  id: "needs-manager",
  severity: "cannot-work",
  on: "swarm",
  page: {
    title: "A service that queries the swarm can run on a worker",
    scenario:
      "Traefik, swarm-cronjob and similar tools list services through their node's socket. A worker refuses that, so the task runs and does nothing.",
    remedy: "The constraint `node.role == manager`.",
    example:
      "services: { app: { image: traefik:v3.1, command: --providers.swarm, volumes: [ /var/run/docker.sock:/var/run/docker.sock:ro ] } }",
  },
  find({ service, nodes }) {
    const { container, spec } = service
    const { Constraints = [] } = spec.TaskTemplate.Placement ?? {}
    // A constraint on a label or a host name may well select a manager, so only platform constraints are ignored.
    const mayBeAnywhere = Constraints.every((text) => /^\s*node\.platform/i.test(text))
    const hasSocket = container.Mounts?.some(({ Source }) => Source?.endsWith("docker.sock"))
    if (!mayBeAnywhere || !hasSocket || !asksAboutSwarm(container) || nodes.every(({ role }) => role === "manager"))
      return undefined
    // A global tool other than Traefik is an agent that queries only its own node.
    if (service.mode === "global" && !isTraefik(container)) return undefined
    const edits = [edit(service, "deploy.placement.constraints", ["node.role == manager"])]
    const needsOwnNode = service.hasHostPort || Boolean(spec.TaskTemplate.Placement?.MaxReplicas)
    const onlyIf = [
      ...(service.mode === "global" ? ["workers need none of its tasks"] : []),
      ...(service.hasHostPort || service.hasHostNetwork ? ["your clients connect to managers"] : []),
      ...(service.hasReservations || (needsOwnNode && service.replicas > 1)
        ? ["your managers have capacity for all its tasks"]
        : []),
    ]
    return { level: "problem", key: "deploy.placement", facts: null, proposal: { edits, onlyIf } }
  },
  words: (_, group) => ({
    text: `${namesOf(group)} cannot work on a worker, and nothing keeps it on a manager`,
    detail: "it lists services through its node's socket, which only a manager allows",
  }),
}

const asksAboutSwarm = (container: ContainerSpec): boolean =>
  isTraefik(container)
    ? providersOf(container).services && !asksElsewhere(container)
    : knownOf(container).role === "swarm tool"
