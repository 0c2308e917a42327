// Follows a failed request from its port to the task that failed it. The data plane has noted each hop, and the words
// for a task's state, its log and the remedies are those of `why` and of rehearsals.

import { counted, joined } from "../../core/counted.ts"
import { formatDuration } from "../../core/go/duration.ts"
import { fromRfc3339 } from "../../core/instant.ts"
import { checkOf } from "../../core/model/container-texts.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import { shownLine } from "../../core/shown-text.ts"
import { listReader } from "../../core/store/list-reader.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { taskIdLabel } from "../../nodes/agent/container-request.ts"
import { cannotFail, healthCheckOf, weaknessOf } from "../../nodes/diagnosis/health-check.ts"
import { logLinesRead_max, type Quote, quoteOf, secretsOfTask, textOf } from "../../nodes/diagnosis/log-lines.ts"
import { abandonmentOf, isWell, stateOf, taskName } from "../../nodes/manager/history/why-task.ts"
import { sentence } from "../../nodes/protocol/history.ts"
import { describeHealthCheck } from "../../nodes/protocol/problem.ts"
import { wasReady } from "../../scheduler/condition/readiness.ts"
import { isDesiredRunning, latestOf } from "../../scheduler/tasks.ts"
import { fixOf } from "../assumptions/remedies.ts"
import { containerOf, containerRuns, lastFailedCheck } from "../cluster/convergence/tasks.ts"
import { factsOf } from "../cluster/problems.ts"
import { isUp, type SimulatedContainer } from "../docker/engine/containers/container.ts"
import type { Attempt, Hop } from "../docker/engine/networks/sandbox.ts"
import { isLoopback } from "../docker/kernel/socket.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import type { FailedRequest } from "./outside-clients.ts"

/** The most containers through which a request is followed. */
const hops_max = 4

/** The most tasks that are listed for a service that does not serve. */
const tasks_max = 3

type Lines = Generator<string>

/** Lines that say who has failed a request, and why. */
export const describePath = (world: World, request: FailedRequest): ReadonlyArray<string> =>
  Array.from(new Path(world, request).fromOutside(), shownLine)

const outcomes: Readonly<Record<string, string>> = {
  ETIMEDOUT: "accepted the connection, and did not answer in time",
  ECONNRESET: "closed the connection before it had answered",
  EPROTO: "answered with something that is not HTTP",
}

class Path {
  readonly #world: World
  readonly #store: Reader
  readonly #request: FailedRequest

  constructor(world: World, request: FailedRequest) {
    this.#world = world
    this.#store = world.bestStore() ?? listReader({})
    this.#request = request
  }

  *fromOutside(): Lines {
    const { attempt, cause } = this.#request
    const { port, state, hop = {} } = attempt
    if (hop.taskId || hop.server) return yield* this.#atTask(attempt, outcomes[cause] ?? `answered with ${cause}`, 1)
    const entry = this.#world.host(hop.entry ?? "")
    if (state === "unreachable" && entry) return yield `it was sent to ${entry.name}, which ${this.#faultOf(entry)}`

    const services = [...this.#store.all("services")]
    const portOf = ({ Endpoint }: Service) =>
      Endpoint?.Ports?.find(({ PublishedPort, Protocol }) => PublishedPort === port && Protocol === "tcp")
    const service = services.find(portOf)
    if (service === undefined) {
      const published = services.flatMap(({ Spec, Endpoint }) =>
        (Endpoint?.Ports ?? []).map(
          ({ PublishedPort, Protocol }) => `${PublishedPort}${Protocol === "tcp" ? "" : `/${Protocol}`} (${Spec.Name})`,
        ),
      )
      return yield `no service publishes port ${port}${published.length > 0 ? `, only ${joined(published, "and")}` : ""}`
    }
    if (entry && portOf(service)?.PublishMode === "host")
      yield `${service.Spec.Name} publishes port ${port} with mode: host, and had no task on ${entry.name}`
    else yield `no task of ${service.Spec.Name} took connections`
    yield* this.#whyNoneServes(service)
  }

  /** Explains a container's failed attempt, or follows one that has reached another container. */
  *#fromInside(name: string, stack: string | undefined, attempt: Attempt, hops: number): Lines {
    // Other requests may have been under way in the container, so the attempt is only known to be of the same time.
    const client = `meanwhile ${name}`
    const { target, port, state, hop = {} } = attempt
    if (state === "unknown name") return yield* this.#unknownName(client, stack, target)
    const address = `${target}:${port}`
    if (isLoopback(target)) {
      yield `${client} connected to ${address}, which is its own container, and nothing listens there`
      return yield fixOf("calls-localhost")
    }
    if (hop.taskId || hop.server) {
      yield `${client} connected to ${address}`
      return yield* this.#atTask(attempt, "accepted the connection", hops)
    }

    const isAt = (cidr = ""): boolean => cidr.startsWith(`${target}/`)
    const service = [...this.#store.all("services")].find(({ Endpoint }) =>
      Endpoint?.VirtualIPs?.some(({ Addr }) => isAt(Addr)),
    )
    if (service) {
      yield `${client} connected to ${address}, but no task of ${service.Spec.Name} took connections`
      return yield* this.#whyNoneServes(service)
    }

    const former = this.#world.hosts
      .flatMap(({ engine }) => engine.containers())
      .find(({ Request }) => Request.networks?.some(({ addresses }) => addresses.some(isAt)))
    const task = this.#store.get("tasks", former?.Request.labels[taskIdLabel] ?? "")
    if (task === undefined) return yield `${client} connected to ${address}, which no task on its networks has`
    yield `${client} connected to ${address}, the old address of ${taskName(this.#store, task)}`
    yield* this.#state(task)
    yield fixOf("resolves-once")
  }

  *#unknownName(client: string, stack: string | undefined, name: string): Lines {
    const own = name.replace(/^tasks\./, "")
    const service = [...this.#store.all("services")].find(({ Spec }) => [own, `${stack}_${own}`].includes(Spec.Name))
    const failed = `${client} could not resolve ${name}`
    if (service === undefined) yield* [`${failed}: no service has that name`, fixOf("unknown-host")]
    else if (this.#serving(service).length > 0)
      yield* [`${failed}: it shares no network with ${service.Spec.Name}`, fixOf("no-common-network")]
    else yield* [`${failed}: no task of ${service.Spec.Name} took connections`, ...this.#whyNoneServes(service)]
  }

  /** Explains an attempt for which a task or a container was chosen. `outcome`: what it did if it accepted. */
  *#atTask({ state, hop = {} }: Attempt, outcome: string, hops: number): Lines {
    const task = this.#store.get("tasks", hop.taskId ?? "")
    const service = task && this.#store.get("services", task.ServiceID)
    const host = this.#world.host(hop.server?.host ?? task?.NodeID ?? "")
    const container = host?.engine.container(hop.server?.id ?? "")
    const name = `${task ? taskName(this.#store, task) : (container?.Name ?? "a task that is gone")}${host ? ` on ${host.name}` : ""}`

    if (hop.server === undefined) yield `the connection went to ${name}, which could not be reached`
    else yield state === "open" ? `${name} ${outcome}` : `${name} refused the connection at port ${hop.server.port}`
    if (task) yield* this.#state(task)
    if (host && container && state === "refused" && isUp(container.State) && (!task || isDesiredRunning(task)))
      yield* this.#whyClosed(host, container, hop.server?.port)
    const hasAnsweredBadly = state === "open" && outcome.startsWith("answered with HTTP 5")
    if (task && wasReady(task) && container?.Healthcheck) yield* this.#passedCheck(task, hasAnsweredBadly)
    const line = this.#quote(hop, state === "open").Line
    if (line) yield `it logs: ${line}`

    const next = state === "open" && hops < hops_max ? this.#nextOf(hop) : undefined
    if (next) return yield* this.#fromInside(name, service && stackNameOf(service.Spec), next, hops + 1)
    if (service && this.#serving(service).length === 0) yield* this.#cause(service)
  }

  /** What to say about the health check of a task that has failed a request, although that check had passed. */
  *#passedCheck(task: Task, hasAnsweredBadly: boolean): Lines {
    const spec = specOf(this.#store, task) ?? {}
    if (!hasAnsweredBadly && !cannotFail(checkOf(spec.ContainerSpec ?? {}))) return
    yield weaknessOf(spec) ?? "its health check had passed nevertheless"
    const summary = this.#checkOf(task)
    if (summary) yield describeHealthCheck(summary)
  }

  #checkOf(task: Task): string | undefined {
    const spec = specOf(this.#store, task)
    return spec && healthCheckOf(this.#store, spec).HealthCheck
  }

  *#whyClosed({ engine }: Host, container: SimulatedContainer, port: number | undefined): Lines {
    const { now } = this.#world
    const sockets = engine.kernel(container.Id)?.listeningPorts ?? []
    const open = [
      ...new Set([...engine.imagePorts(container.ImageID).map(Number.parseFloat), ...sockets.map(({ port }) => port)]),
    ].filter((one) => engine.servers.listens(now, container.Id, one, []))

    if (engine.servers.isHung(container.Id)) {
      yield `its program hangs${container.Healthcheck ? "" : ", and it has no health check that would notice"}`
      if (!container.Healthcheck) yield fixOf("no-health-check")
    } else if (sockets.some((socket) => socket.port === port && isLoopback(socket.address))) {
      yield* [`it listens at port ${port} only on loopback`, fixOf("listens-on-loopback")]
    } else if (open.length > 0 && !open.includes(port ?? 0)) {
      yield* [
        `it listens at ${open.length > 1 ? "ports" : "port"} ${joined(open.map(String), "and")}`,
        fixOf("wrong-port"),
      ]
    } else {
      const age_s = Math.max(0, this.#request.attempt.at - fromRfc3339(container.State.StartedAt)) / 1_000
      yield `it did not listen at any port, ${age_s.toFixed(1)} s after its start`
      if (container.Healthcheck) yield "its health check had passed nevertheless"
      else yield* ["without a health check, a task gets requests as soon as it starts", fixOf("no-health-check")]
    }
  }

  /** What a server has logged. If it has accepted the request, only its lines about that one, or else of that time. */
  #quote({ taskId = "", server }: Hop, hasAccepted: boolean): Quote {
    const secrets = secretsOfTask(this.#store, taskId)
    if (secrets === undefined || server === undefined) return { Lines: [] }
    const all = this.#world.host(server.host)?.engine.logs(server.id, { tail: logLinesRead_max }) ?? []
    if (!hasAccepted) return quoteOf(textOf(all), secrets)

    const recent = all.filter(({ at }) => at >= this.#request.attempt.at)
    const own = recent.filter(({ data }) => data.includes(this.#request.line))
    const others = recent.filter(({ data }) => !/\b[A-Z]{3,7} \/\S* HTTP\//.test(data))
    return quoteOf(textOf(recent.filter((entry) => own.includes(entry) || others.includes(entry))), secrets)
  }

  /** A server's own attempt that may explain its answer: one that has failed, or has reached a server with trouble. */
  #nextOf({ server }: Hop): Attempt | undefined {
    const {
      attempt: { at: sentAt },
      endedAt,
      cause,
    } = this.#request
    const attemptsOf = (server: Hop["server"]): ReadonlyArray<Attempt> => {
      const host = this.#world.host(server?.host ?? "")
      const container = host?.engine.container(server?.id ?? "")
      const all = host && container ? host.dataPlane.attemptsOf(container) : []
      return all.filter(({ at }) => at >= sentAt && at <= endedAt)
    }
    // A connection that fails gives no status below 500.
    const hasFailed = ({ state }: Attempt): boolean => state !== "open" && !/^HTTP 4/.test(cause)
    const hasTrouble = ({ state, hop }: Attempt): boolean => {
      if (state !== "open" || hop?.server === undefined) return false
      const { IsError, Line = "" } = this.#quote(hop, true)
      const hasAnsweredSo = Line.includes(`${this.#request.line}HTTP/1.1" ${cause.slice(-3)} `)
      return cause === "ETIMEDOUT" || IsError === true || hasAnsweredSo || attemptsOf(hop.server).some(hasFailed)
    }
    return attemptsOf(server).find(hasFailed) ?? attemptsOf(server).slice(0, tasks_max).find(hasTrouble)
  }

  /** A task's state, and what its managers do not know yet. */
  *#state(task: Task): Lines {
    const host = this.#world.host(task.NodeID ?? "")
    const state = sentence(stateOf(this.#store, task))
    if (host && isDesiredRunning(task) && factsOf(this.#world, this.#store).hosts?.has(host.nodeId))
      yield `${host.name} ${this.#faultOf(host)}${isWell(this.#store, task) ? ", and the managers have not noticed yet" : `: ${state}`}`
    else if (host && isWell(this.#store, task) && task.Status.State === "running" && !containerRuns(host, task))
      yield `the container of ${taskName(this.#store, task)} has ended, and the managers have not noticed yet`
    else yield state
    const check = host && isDesiredRunning(task) && lastFailedCheck(host, task)
    if (check) yield `it ${check}`
    const command = check && this.#checkOf(task)
    if (command) yield describeHealthCheck(command)
    const interval = host && task.Status.State === "starting" && containerOf(host, task)?.Healthcheck?.Interval
    if (interval) yield `its health check has the interval ${formatDuration(BigInt(interval))}`
    yield* abandonmentOf(this.#store, task).map((statement) => sentence(statement))
  }

  #faultOf({ nodeId }: Host): string {
    const fault = factsOf(this.#world, this.#store).hosts?.get(nodeId)
    if (fault === "no engine") return "has no engine"
    if (fault === "disk full") return "has a full disk"
    return fault === "crashed" ? "is down" : `is ${fault ?? "unreachable"}`
  }

  /** The tasks of a service that really run, and that its managers count. */
  #serving({ ID }: Service): ReadonlyArray<Task> {
    return this.#store.find("tasks", "service", ID).filter((task) => {
      const host = this.#world.host(task.NodeID ?? "")
      return host?.running && isWell(this.#store, task) && containerRuns(host, task)
    })
  }

  *#whyNoneServes(service: Service): Lines {
    const serving = this.#serving(service).length
    if (serving > 0) return yield `${service.Spec.Name} has ${counted(serving, "running task")} by now`
    const tasks = this.#store.find("tasks", "service", service.ID)
    const isWanted = (task: Task): boolean => isDesiredRunning(task) || task.DesiredState === "ready"
    const last = latestOf(tasks.filter((task) => !isWanted(task)))
    for (const task of [...(last ? [last] : []), ...tasks.filter(isWanted).slice(0, tasks_max)])
      yield* this.#state(task)
    yield* this.#cause(service)
  }

  /** What in a service's spec has left it without a task that serves. */
  *#cause({ ID, Spec, UpdateStatus }: Service): Lines {
    const replicas = Spec.Mode?.Replicated?.Replicas
    const isRollback = UpdateStatus?.State === "rollback_started"
    const { Order = "stop-first", Parallelism = 1 } = (isRollback ? Spec.RollbackConfig : Spec.UpdateConfig) ?? {}
    const tasks = this.#store.find("tasks", "service", ID)
    if (replicas === 0) yield `${Spec.Name} has 0 replicas`
    else if ((isRollback || UpdateStatus?.State === "updating") && Order === "stop-first") {
      const atOnce =
        replicas === 1
          ? "its only replica"
          : `${Parallelism === 0 ? "all replicas" : counted(Parallelism, "replica")} at once (parallelism: ${Parallelism})`
      yield `its ${isRollback ? "rollback" : "update"} has the order stop-first: it stops ${atOnce} before it starts a new task`
      yield fixOf("fails-in-updates")
    } else if (replicas === 1 && tasks.some(isDesiredRunning)) yield `${Spec.Name} has only one replica`
    else if (replicas !== undefined && replicas > 1) {
      const nodes = new Set(tasks.flatMap(({ NodeID, Status }) => (Status.State === "running" && NodeID) || []))
      const [host] = [...nodes].map((id) => this.#world.host(id))
      if (nodes.size === 1 && host && !host.running) yield `all replicas of ${Spec.Name} were on ${host.name}`
    }
  }
}
