// Runs a check once. The cluster runs a script once in a release, and a health check at its interval, which is too
// rarely to time an outage.

import * as api from "../../../client/api/index.ts"
import { oneOffSpec } from "../../../client/compose/one-off.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, ifAnswered, unlessGone } from "../../../client/errors.ts"
import { runIn } from "../../../client/tasks/exec.ts"
import { type Millis, nanosToMillis, seconds } from "../../../core/instant.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isTerminal } from "../../../core/model/task-state.ts"
import type { RealCluster } from "./cluster.ts"
import { type Mode, modeVariable } from "./mode.ts"
import { nodeNames } from "./project.ts"

export interface RunResult {
  /** The result of the run. "not run" means that the check itself had no container, or has lost it. */
  readonly verdict: "passed" | "failed" | "not run"
  readonly reason?: string
  /** The check's output, without secrets. */
  readonly output?: ReadonlyArray<string>
}

const notRun = (reason: string): RunResult => ({ verdict: "not run", reason })
const timedOut: RunResult = { verdict: "failed", reason: "it has timed out" }
const exited = (code: number): RunResult =>
  code === 0 ? { verdict: "passed" } : { verdict: "failed", reason: `it exited with code ${code}` }

/**
 * Runs the health check of a watching check in its container. The output is discarded, because it may have secrets. The
 * report quotes the managers' diagnosis instead.
 */
export async function runHealthCheck({ folder }: RealCluster, { Name }: ServiceSpec): Promise<RunResult> {
  for (const node of nodeNames) {
    const engine = folder.engine(node)
    const filters = [["label", `com.docker.swarm.service.name=${Name}`]] as const
    const [container] = (await ifAnswered(api.listContainers(engine, { filters }))) ?? []
    if (container === undefined) continue

    const { Test, Timeout = 0 } = (await api.inspectContainer(engine, container.Id)).Config.Healthcheck ?? {}
    const [form, ...words] = Test ?? []
    const Cmd = form === "CMD-SHELL" ? ["/bin/sh", "-c", ...words] : words
    const signal = AbortSignal.timeout(Math.ceil(nanosToMillis(Timeout)) || seconds(30))
    const discard = (): void => {}
    try {
      const code = await runIn({ engine, out: discard, err: discard }, container.Id, { Cmd }, { signal })
      // An exec is killed with its container.
      return code === 137 ? notRun("it was killed") : exited(code)
    } catch (error) {
      if (signal.aborted && error instanceof CliError) return timedOut
      throw error
    }
  }
  return notRun("it has no container")
}

/** Runs a script check once, as `compose run` would. */
export async function runScript(
  { cli }: RealCluster,
  spec: ServiceSpec,
  timeout_ms: Millis,
  mode?: Mode,
): Promise<RunResult> {
  const { engine } = cli
  for (const { ID } of await api.listServices(engine, { filters: [["label", `${oneOffLabel}=${spec.Name}`]] }))
    await unlessGone(engine.delete(at("services", ID)))

  const environment = new Map(mode ? [[modeVariable, mode]] : [])
  const { ID } = await api.createService(engine, { body: oneOffSpec(spec, { ...unchanged, environment }, undefined) })
  let hasStarted = false
  for (const end = cli.now() + timeout_ms; cli.now() < end; ) {
    await cli.sleep(250)
    const [task] = await api.listTasks(engine, { filters: [["service", ID]] })
    if (task === undefined) continue

    const { State, Err, Message, ContainerStatus } = task.Status
    hasStarted = State === "running"
    if (State === "complete") return exited(0)
    if (State === "failed" && ContainerStatus?.ExitCode) {
      const log = await ifAnswered(api.getLastLines(engine, task.ID))
      return { ...exited(ContainerStatus.ExitCode), output: log?.Lines ?? [] }
    }
    if (isTerminal(State) || Err || task.DesiredState === "shutdown") return notRun(Err || Message || State)
  }
  return hasStarted ? timedOut : notRun("it did not start")
}

const unchanged = {
  name: "",
  entrypoint: undefined,
  command: [],
  labels: {},
  user: "",
  workdir: "",
  tty: false,
  interactive: false,
  detach: true,
}
