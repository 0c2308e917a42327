import type { Normalised } from "./normalise/normalise.ts"

/** A place where Drydock answers otherwise than a real swarm, on purpose. */
export interface Difference {
  readonly scenario: string
  /** The step in words, as in the fixture. */
  readonly step: string
  readonly reason: string
  /** What Drydock answers where the real swarm answers `real`; parts not named are as there. */
  readonly instead: (real: Normalised) => Partial<Normalised>
}

const templatedConfig: Difference = {
  scenario: "templates",
  step: "5: docker service logs --raw speaker",
  reason: "In templated configs and secrets Swarm knows no name of the node; here they get it, as environments do.",
  instead: ({ stdout }) => ({ stdout: stdout.map((line) => line.replace("node= ", "node=worker1 ")) }),
}

const unknownMember: Difference = {
  scenario: "dockerode",
  step: "5: dockerode: update a service",
  reason:
    "What a body has and nobody knows is left out with a warning, not in silence: here the version, which dockerode sends twice.",
  instead: ({ json }) => ({
    json: { ...Object(json), Warnings: ["ServiceSpec.version is not supported and was ignored"] },
  }),
}

const withoutGatewayBridge = (scenario: string, step: string): Difference => ({
  scenario,
  step,
  reason: "Only an engine in swarm mode makes itself a bridge docker_gwbridge.",
  instead: ({ stdout }) => ({ stdout: stdout.filter((line) => !line.includes("docker_gwbridge")) }),
})

const namesItself: Difference = {
  scenario: "empty-cluster",
  step: "1: docker version",
  reason: "A daemon names itself among the components of the engine that it stands before.",
  instead: ({ stdout }) => ({ stdout: [...stdout, " Drydock:", "  Version:", "  ApiVersion:", "  Swarm:"] }),
}

const keepsName = (step: string, found: ReadonlyArray<string>): Difference => ({
  scenario: "lookups",
  step,
  reason:
    "A service keeps its name while it has no task: connections are refused, and nobody remembers that there was no such name.",
  instead: ({ stdout }) => ({
    code: 0,
    stdout: [...stdout.filter((line) => !line.startsWith("**")), ...found, ...Array(2).fill(unsureAnswer)].sort(),
  }),
})
const unsureAnswer = "Non-authoritative answer:"
const namesWithoutTasks = [
  keepsName("27: docker exec $container-of-asker nslookup web (on worker1)", ["Address: <ip>", "Name: web"]),
]

const refusedAtOnce: Difference = {
  scenario: "lookups",
  step: "25: docker run --rm --network back busybox:1.36 true (on worker2)",
  reason: "A place on a network is asked for when the container is made, not when it starts.",
  instead: ({ stderr }) => ({
    stderr: stderr.map((line) => line.replace("failed to set up container networking: ", "")),
  }),
}

// An entry whose step has come to agree with the real swarm fails the comparison, so the lists cannot grow stale.

/** What simulated engines answer otherwise than a real swarm. */
export const simulatedDifferences: ReadonlyArray<Difference> = [
  templatedConfig,
  unknownMember,
  ...namesWithoutTasks,
  refusedAtOnce,
]

/** The same behind daemons. */
export const liveDifferences: ReadonlyArray<Difference> = [...simulatedDifferences, namesItself]

/** What daemons before real engines answer otherwise. */
export const engineDifferences: ReadonlyArray<Difference> = [
  templatedConfig,
  unknownMember,
  ...namesWithoutTasks,
  refusedAtOnce,
  namesItself,
  withoutGatewayBridge("empty-cluster", "14: docker network ls"),
  withoutGatewayBridge("service-create", "8: docker network ls"),
  withoutGatewayBridge("service-create", "27: docker network ls"),
  withoutGatewayBridge("stack", "11: docker network ls"),
  withoutGatewayBridge("stack", "25: docker network ls"),
]
