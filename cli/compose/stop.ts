import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { ResponseError } from "../errors.ts"
import { runHooks } from "./hooks.ts"
import type { OpenProject } from "./open.ts"

/** Stops a container, if it runs, after its service's commands for that. */
export async function stop(
  cli: Cli,
  { project }: OpenProject,
  { id, service, isRunning }: { readonly id: string; readonly service: string; readonly isRunning: boolean },
  timeout?: number,
): Promise<undefined> {
  if (!isRunning) return
  const own = project.services.get(service)
  await runHooks(cli, own, service, "pre_stop", id)
  await ignoring(404, () => cli.engine.post(at("containers", id, "/stop"), { query: { t: timeout } }))
}

/** Does something, and takes one status of the engine for an answer. */
export const ignoring = async (status: number, act: () => Promise<void>): Promise<undefined> => {
  try {
    await act()
  } catch (error) {
    if (!(error instanceof ResponseError) || error.status !== status) throw error
  }
}
