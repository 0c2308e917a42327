// The lives of services beside the user's stack. They have the settings that the stack may lack.
import { millisToNanos } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import type { Action } from "../../actions/table.ts"
import { choose } from "../property/draw-steps.ts"
import type { Props, Routine } from "./routine.ts"

const second = millisToNanos(1_000)
const failing = { Command: ["sh", "-c", "exit 1"] }
const newImage = { Image: "nginx:1.26" }

function drawServer({ random, service }: Props, task: TaskSpec = {}): ServiceSpec {
  return {
    Name: service,
    Mode: { Replicated: { Replicas: random.range(2, 3) } },
    TaskTemplate: { ContainerSpec: { Image: "nginx:1.25" }, ...task },
    UpdateConfig: {
      Parallelism: choose(random, [1, 1, 2, 0]),
      Order: choose(random, ["stop-first", "stop-first", "start-first"]),
      FailureAction: choose(random, ["pause", "rollback", "continue"]),
      MaxFailureRatio: choose(random, [0, 0, 0.5]),
      Monitor: 3 * second,
    },
  }
}

const withTask = (spec: ServiceSpec, task: TaskSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ...task },
})

const withContainer = (spec: ServiceSpec, container: NonNullable<TaskSpec["ContainerSpec"]>): ServiceSpec =>
  withTask(spec, { ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...container } })

const create = (spec: ServiceSpec): Action => ({ do: "create-service", spec })
const update = (spec: ServiceSpec): Action => ({ do: "update-service", service: spec.Name, spec })

/** Rolls out a new image, and may roll back or scale meanwhile. */
const upgrade: Routine = (props) => {
  const { random, service } = props
  const spec = drawServer(props)
  const next = choose<Array<Action>>(random, [
    [],
    [{ do: "rollback", service }],
    [{ do: "scale", service, replicas: choose(random, [1, 4]) }],
    [
      { do: "scale", service, replicas: 0 },
      { do: "scale", service, replicas: 2 },
    ],
  ])
  return [create(spec), update(withContainer(spec, newImage)), ...next]
}

const failToUpgrade: Routine = (props) => {
  const { random, hosts, service } = props
  const spec = { ...drawServer(props), Mode: { Global: {} } }
  const operation = choose(random, ["pull", "pull", "create", "start"])
  const fault: Action = { do: "fail-next", host: choose(random, hosts), operation }
  return [create(spec), fault, update(withContainer(spec, newImage)), { do: "force-update", service }]
}

const breakAndFix: Routine = (props) => {
  const spec = drawServer(props)
  return [create(spec), update(withContainer(spec, failing)), update(withContainer(spec, newImage))]
}

const crashRepeatedly: Routine = (props) => {
  const { random, service } = props
  const RestartPolicy = {
    Condition: choose(random, ["any", "on-failure", "on-failure", "none"]),
    Delay: second / 2,
    MaxAttempts: random.range(1, 2),
    Window: choose(random, [0, 0, 10 * second]),
  }
  const exit = (): Action => ({ do: "exit", service, exitCode: choose(random, [0, 1, 1]) })
  return [create(drawServer(props, { RestartPolicy })), exit(), exit(), exit()]
}

/** A container fails its health check once, and then a new version fails it for good. */
const turnUnhealthy: Routine = (props) => {
  const Healthcheck = { Test: ["CMD", "true"], Interval: second, Retries: 1 }
  const spec = withContainer(drawServer(props), { Healthcheck })
  const sick = withContainer(spec, { Healthcheck: { ...Healthcheck, Test: ["CMD", "false"] } })
  return [create(spec), { do: "unhealthy", service: props.service }, update(sick)]
}

/** The service waits for a label, and follows it to another node. */
const moveLabel: Routine = (props) => {
  const { random, hosts, service } = props
  const spec = drawServer(props, { Placement: { Constraints: [`node.labels.${service} == yes`] } })
  const label = (host: string, value: string): Action => ({ do: "label", host, labels: { [service]: value } })
  const first = choose(random, hosts)
  return [
    create(random.chance(0.3) ? { ...spec, Mode: { Global: {} } } : spec),
    label(first, "yes"),
    label(choose(random, hosts), "yes"),
    label(first, "no"),
  ]
}

const changePlacement: Routine = (props) => {
  const { random, hosts, service } = props
  const Preferences = [{ Spread: { SpreadDescriptor: `node.labels.${service}` } }]
  const spec = drawServer(props, { Placement: { Preferences, MaxReplicas: random.range(1, 2) } })
  const Constraints = [choose(random, ["node.role == manager", `node.hostname != ${choose(random, hosts)}`])]
  return [
    { do: "label", host: choose(random, hosts), labels: { [service]: "east" } },
    create(spec),
    update(withTask(spec, { Placement: { Constraints, MaxReplicas: 1 } })),
  ]
}

/** Publishes a port again, which has to be free after a change or a removal. */
const reusePort: Routine = (props) => {
  const { random, service, port } = props
  const PublishMode = choose(random, ["ingress", "host"])
  const spec = { ...drawServer(props), ...(PublishMode === "host" && { Mode: { Global: {} } }) }
  const publish = (PublishedPort: number): ServiceSpec => ({
    ...spec,
    EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort, PublishMode }] },
  })
  const first = publish(port)
  return random.chance(0.5)
    ? [create(first), update(publish(0)), update(first)]
    : [create(first), { do: "remove-service", service }, create(first)]
}

const leaveNetwork: Routine = (props) => {
  const { service: name } = props
  const spec = drawServer(props)
  return [
    { do: "request", request: { op: "network.create", spec: { Name: name, Driver: "overlay" } } },
    create(withTask(spec, { Networks: [{ Target: name }] })),
    props.random.chance(0.5) ? update(spec) : { do: "remove-service", service: name },
    { do: "request", request: { op: "network.remove", name } },
  ]
}

const runJob: Routine = ({ random, service }) => {
  const ReplicatedJob = { MaxConcurrent: random.range(1, 2), TotalCompletions: random.range(2, 4) }
  const job: ServiceSpec = {
    Name: service,
    Mode: random.chance(0.3) ? { GlobalJob: {} } : { ReplicatedJob },
    TaskTemplate: {
      ContainerSpec: { Image: "busybox:1", Command: ["sleep", "3"], StopGracePeriod: second },
      RestartPolicy: { Condition: "on-failure", Delay: second, MaxAttempts: choose(random, [0, 1]) },
    },
  }
  return [create(job), { do: choose(random, ["exit", "force-update", "force-update"]), service }]
}

export const serviceRoutines = [
  upgrade,
  failToUpgrade,
  breakAndFix,
  crashRepeatedly,
  turnUnhealthy,
  moveLabel,
  changePlacement,
  reusePort,
  leaveNetwork,
  runJob,
]
