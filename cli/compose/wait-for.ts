import type { Operation } from "../../compose/engine/operation.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { CliError } from "../errors.ts"
import type { OpenProject } from "./open.ts"
import { warn } from "./report.ts"
import { nameOf, projectContainers } from "./state.ts"

interface Inspected {
  readonly Name: string
  readonly State: { readonly Status: string; readonly ExitCode: number; readonly Health?: { readonly Status: string } }
  readonly Config?: { readonly Healthcheck?: { readonly Test?: ReadonlyArray<string> | null } | null }
}

const between_ms = 200
/** What ends at once has ended by then: docker compose does not look earlier either. */
const first_ms = 500

/** Until a service's containers are healthy, or have ended well. Says so of each. */
export async function waitFor(
  cli: Cli,
  opened: OpenProject,
  { service, condition, required }: Extract<Operation, { readonly op: "wait" }>,
): Promise<undefined> {
  const { tell } = opened.progress
  const ids = (await projectContainers(cli, opened.project.name, [service])).map((one) => `Container ${nameOf(one)}`)
  for (const id of ids) tell({ id, status: "Waiting" })
  const wait =
    condition === "healthy" ? () => untilHealthy(cli, opened, service, false) : () => untilDone(cli, opened, service)
  const failure = await wait()
  const say = (status: string, end: "done" | "failed" | "warned") => {
    for (const id of ids) tell({ id, status, end })
  }
  if (failure === undefined) return void say(condition === "healthy" ? "Healthy" : "Exited", "done")
  const message = condition === "healthy" ? `dependency failed to start: ${failure}` : failure
  if (required) {
    say(condition === "healthy" ? "Error" : failure, "failed")
    throw new CliError(message)
  }
  const what =
    condition === "healthy"
      ? `dependency ${JSON.stringify(service)} failed to start: ${failure}`
      : failure.replace("service", "dependency")
  say(`Skipped: optional ${what}`, "warned")
  warn(cli, [`optional ${what}`])
  return undefined
}

const inspect = async (cli: Cli, { project }: OpenProject, service: string): Promise<ReadonlyArray<Inspected>> => {
  const containers = await projectContainers(cli, project.name, [service])
  return Promise.all(containers.map(({ Id }) => cli.engine.get<Inspected>(at("containers", Id, "/json"))))
}

/**
 * Waits until all containers of a service are healthy. `orRunning`: without a health check it is enough that they run.
 * Returns why they never will be.
 */
export async function untilHealthy(
  cli: Cli,
  opened: OpenProject,
  service: string,
  orRunning: boolean,
  end = Number.POSITIVE_INFINITY,
): Promise<string | undefined> {
  if (orRunning) await cli.sleep(first_ms)
  for (;;) {
    const states = (await inspect(cli, opened, service)).map((one) => stateOf(one, orRunning))
    const failure = states.find((state) => state !== "ready" && state !== "waiting")
    if (failure !== undefined) return failure
    if (states.every((state) => state === "ready")) return undefined
    if (cli.now() > end) return "timeout"
    await cli.sleep(between_ms)
  }
}

/** "ready", "waiting", or why it will never be ready. */
function stateOf({ Name, State, Config }: Inspected, orRunning: boolean): string {
  const fail = (what: string) => `container ${Name.replace(/^\//, "")} ${what}`
  if (State.Status === "exited") return fail(`exited (${State.ExitCode})`)
  const test = Config?.Healthcheck?.Test ?? []
  if (orRunning && (test.length === 0 || test[0] === "NONE")) return State.Status === "running" ? "ready" : "waiting"
  if (State.Health === undefined) return fail("has no healthcheck configured")
  if (State.Health.Status === "unhealthy") return fail("is unhealthy")
  return State.Health.Status === "healthy" ? "ready" : "waiting"
}

/** Waits until all containers of a service have ended. Returns why that was no success. */
export async function untilDone(
  cli: Cli,
  opened: OpenProject,
  service: string,
  end = Number.POSITIVE_INFINITY,
): Promise<string | undefined> {
  for (;;) {
    const containers = await inspect(cli, opened, service)
    if (containers.every(({ State }) => State.Status === "exited")) {
      const code = containers.find(({ State }) => State.ExitCode !== 0)?.State.ExitCode
      return code === undefined
        ? undefined
        : `service ${JSON.stringify(service)} didn't complete successfully: exit ${code}`
    }
    if (cli.now() > end) return "timeout"
    await cli.sleep(between_ms)
  }
}
