import * as Effect from "effect/Effect"
import type { Healthcheck } from "../../../core/model/container-spec.ts"
import { defaultRetries, earlyChecks } from "../../../core/model/health.ts"
import type { ContainerRequest, EngineReply } from "../engine.ts"
import { isIdleShell, type ProcessTree } from "../idle-shell.ts"
import type { ContainerInspect } from "./api-types.ts"
import type { DockerClient } from "./client.ts"
import type { EngineError } from "./error.ts"

/** The response to GET /exec/ID/json. */
interface ExecInspect {
  readonly Running: boolean
  readonly Pid: number
  readonly ProcessConfig: { readonly entrypoint: string; readonly arguments?: ReadonlyArray<string> | null }
}

type ProcessRow = readonly [pid: string, parent: string, command: string]

/** Turns the failure of a request into undefined, unless the engine is unreachable. */
const orNothing = <A>(call: Effect.Effect<A, EngineError>): Effect.Effect<A | undefined, EngineError> =>
  Effect.catch(call, (error) => (error.isUnreachable ? Effect.fail(error) : Effect.succeed(undefined)))

/**
 * Gives a request's health check the settings of `earlyChecks`, if it has `checksEarly`. An engine before Docker 25
 * ignores the start interval.
 */
export const withEarlyChecks: (
  docker: DockerClient,
  request: ContainerRequest,
) => Effect.Effect<ContainerRequest, EngineError> = Effect.fnUntraced(function* (docker, request) {
  const { checksEarly, spec } = request
  if (checksEarly === undefined) return request
  const { Image, Healthcheck: own = {} } = spec.ContainerSpec ?? {}
  // A missing image is reported when the container is created.
  const image = yield* orNothing(
    docker.call<{ readonly Config?: { readonly Healthcheck?: Healthcheck } }>({ path: `/images/${Image}/json` }),
  )

  // The engine takes each empty setting from the image.
  const given = Object.entries(own).filter(([, value]) => (Array.isArray(value) ? value.length > 0 : value))
  const check: Healthcheck = { ...image?.Config?.Healthcheck, ...Object.fromEntries(given) }
  if (image === undefined || (check.Test?.[0] ?? "NONE") === "NONE") return request
  const Healthcheck = { ...own, ...earlyChecks(check, checksEarly.doublings) }
  return { ...request, spec: { ...spec, ContainerSpec: { ...spec.ContainerSpec, Healthcheck } } }
})

/**
 * Carries out the command `activity`. The engine knows every `exec`, even one that did not pass through this daemon.
 */
export const readActivity: (docker: DockerClient, containerId: string) => Effect.Effect<EngineReply, EngineError> =
  Effect.fnUntraced(function* (docker, containerId) {
    const { ExecIDs, Config, State } = yield* docker.call<ContainerInspect>({ path: `/containers/${containerId}/json` })
    const execs = yield* Effect.forEach(ExecIDs ?? [], (id) =>
      orNothing(docker.call<ExecInspect>({ path: `/exec/${id}/json` })),
    )
    const pids = execs.flatMap((exec) => (exec?.Running && !isProbe(exec, Config.Healthcheck) ? `${exec.Pid}` : []))

    const top = docker.call<{ readonly Processes: ReadonlyArray<ProcessRow> | null }>({
      path: `/containers/${containerId}/top`,
      query: { ps_args: "-eo pid,ppid,args" },
    })
    // On a host without `ps`, no shell is known to be idle.
    const rows = (pids.length > 0 && (yield* orNothing(top))?.Processes) || []
    return {
      op: "activity",
      runsCommand: pids.some((pid) => !isIdleShell(treeOf(pid, rows))),
      failures: State.Health?.FailingStreak ?? 0,
      retries: Config.Healthcheck?.Retries || defaultRetries,
    }
  })

/**
 * Whether an exec is the container's health check. The engine lists health checks among the execs, some as arguments of
 * the image's shell.
 */
function isProbe({ ProcessConfig }: ExecInspect, { Test: [, ...test] = [] }: Healthcheck = {}): boolean {
  const end = [ProcessConfig.entrypoint, ...(ProcessConfig.arguments ?? [])].slice(-test.length)
  return test.length > 0 && test.every((word, index) => word === end[index])
}

const treeOf = (pid: string, rows: ReadonlyArray<ProcessRow>): ProcessTree => ({
  argv: rows.find(([own]) => own === pid)?.[2].split(" ") ?? [],
  children: rows.filter(([own, parent]) => parent === pid && own !== pid).map(([child]) => treeOf(child, rows)),
})
