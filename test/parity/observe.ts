import { isTerminal } from "../../core/model/task.ts"
import { eventually } from "../../testbed/eventually.ts"
import type { Case, Observations } from "./case.ts"
import { Placeholders } from "./placeholders.ts"
import type { ApiTask, ParitySwarm, SwarmState } from "./swarm.ts"

const separator = "--- end of probe ---"

const isRunning = ({ Status, DesiredState }: ApiTask): boolean =>
  Status.State === "running" && (DesiredState === "running" || DesiredState === "complete")

const tasksOf = ({ services, tasks }: SwarmState, { spec }: Case): ReadonlyArray<ApiTask> => {
  const id = services.find(({ Spec }) => Spec.Name === spec.Name)?.ID
  return id === undefined ? [] : tasks.filter(({ ServiceID }) => ServiceID === id)
}

function describeTask({ Status }: ApiTask): string {
  const exitCode = Status.State === "shutdown" ? ` with exit code ${Status.ContainerStatus?.ExitCode}` : ""
  return `${Status.State}${exitCode}${Status.Err ? `: ${Status.Err}` : ""}`
}

/** The cases on one swarm. */
export class Deployment {
  readonly #swarm: ParitySwarm
  readonly #answers = new Map<Case, string>()

  constructor(swarm: ParitySwarm) {
    this.#swarm = swarm
  }

  /** Creates the services, and updates those that have probes for it. */
  async deploy(cases: ReadonlyArray<Case>): Promise<void> {
    for (const one of cases) {
      const { status, error } = await this.#swarm.create(one.spec)
      this.#answers.set(one, error === "" ? "accepted" : `${status} ${error}`)
    }
    for (const one of cases.filter(({ probesAfterUpdate }) => probesAfterUpdate)) {
      const hasStarted = async () => {
        const state = await this.#swarm.state()
        return (await this.#probe(state, one, { started: "cat /log/events" })).started?.startsWith("start") === true
      }
      await eventually(`${one.spec.Name} has started`, hasStarted, { every_ms: 500 })
      await this.#swarm.forceUpdate(one.spec.Name)
    }
  }

  /** Whether no task is on its way to another state. One whose health check never passes stays "starting". */
  async isSettled(): Promise<boolean> {
    const { tasks } = await this.#swarm.state()
    return tasks.every((task) => {
      const { State, Err } = task.Status
      return isRunning(task) || isTerminal(State) || State === "starting" || (State === "pending" && Err !== undefined)
    })
  }

  /** What the swarm shows now of each of these cases. */
  async observe(cases: ReadonlyArray<Case>): Promise<ReadonlyMap<string, Observations>> {
    const state = await this.#swarm.state()
    const placeholders = new Placeholders(this.#swarm, state)
    const observeOne = async (one: Case): Promise<[string, Observations]> => {
      const tasks = tasksOf(state, one).map(describeTask).join("\n")
      const outputs = await this.#probe(state, one, { ...one.probes, ...one.probesAfterUpdate })
      const all = Object.entries({ request: this.#answers.get(one) ?? "", ...(tasks && { tasks }), ...outputs })
      return [one.spec.Name, Object.fromEntries(all.map(([name, text]) => [name, placeholders.normalise(text)]))]
    }
    return new Map(await Promise.all(cases.map(observeOne)))
  }

  /** Runs commands in a running container of the case, all in one `docker exec`. Nothing if it has none. */
  async #probe(state: SwarmState, one: Case, probes: Case["probes"]): Promise<Observations> {
    const task = tasksOf(state, one).findLast(isRunning)
    const node = state.nodes.find(({ ID }) => ID === task?.NodeID)
    const containerId = task?.Status.ContainerStatus?.ContainerID
    const names = Object.keys(probes)
    if (node === undefined || containerId === undefined || names.length === 0) return {}
    const commands = Object.values(probes).map((command) => `(${command}) 2>&1; echo '${separator}'`)
    const script = new Placeholders(this.#swarm, state).fillIn(commands.join("\n"))
    const output = await this.#swarm
      .engineOf(node.Description.Hostname)
      .docker("exec", containerId, "sh", "-c", script)
      .catch((error: unknown) => `docker exec failed: ${String(error)}`)
    const outputs = `${output}\n`.split(`${separator}\n`)
    return Object.fromEntries(names.map((name, at) => [name, outputs[at] ?? ""]))
  }
}
