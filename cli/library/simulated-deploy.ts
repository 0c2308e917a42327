// `drydock deploy` in the process of a simulated cluster, for `deployProject` and `drydock sim FILE`.

import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import * as Result from "effect/Result"
import { engineOf } from "../../client/connection/in-process.ts"
import { withProjectPaths } from "../../client/deploy/absolute-paths.ts"
import { deploy } from "../../client/deploy/deploy.ts"
import { draftDeploy } from "../../client/deploy/draft.ts"
import type { DeployEvent } from "../../client/deploy/events.ts"
import type { DeployContext, ProjectToDeploy } from "../../client/deploy/options.ts"
import type { Answers } from "../../client/deploy/paths.ts"
import { answersIn } from "../../client/deploy/plan-paths.ts"
import { loadWith } from "../../client/deploy/selection.ts"
import { CliError } from "../../client/errors.ts"
import type { CheckoutBoundary } from "../../client/files/checkout-boundary.ts"
import { mapServices } from "../../compose/engine/project.ts"
import { renderErrors, type StackSpecs } from "../../compose/index.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import { basename, join } from "../../core/platform/path.ts"
import { makeApp } from "../../nodes/api/app.ts"
import { builtImage } from "../../rehearsal/snapshot/without-shipments.ts"
import type { NodeAttributes } from "../../scheduler/placement/constraint.ts"
import { AssumedCheckout } from "../../sim/assumptions/checkout.ts"
import { knowableConstraints } from "../../sim/assumptions/knowable.ts"
import { assumeMounts } from "../../sim/assumptions/mounts.ts"
import type { Assumptions } from "../../sim/assumptions/words.ts"
import type { Simulation } from "../../sim/cluster/simulation.ts"
import { BlockingRequests, type BuildWatcher } from "../../sim/interactive/blocking-requests.ts"
import { HostGateways } from "../../sim/interactive/host-gateways.ts"
import { logicalDirectory } from "../compose/command.ts"
import { choiceOf } from "../compose/project.ts"
import { command } from "../deploy/command.ts"
import { DeployPrinter } from "../deploy/printer.ts"
import { type DeployFlags, deployOptionsOf, printOptionsOf, readForDeploy } from "../deploy/request.ts"
import { parseCommand } from "../dispatch.ts"
import { writesText } from "../written.ts"

export const commandPath = ["drydock", "deploy"]

/** The command line and surroundings of one deploy. */
export interface DeployRequest {
  readonly directory: string
  /** The compose files. None: those that the command finds in the folder. */
  readonly files: ReadonlyArray<string>
  readonly name: string | undefined
  readonly env: Readonly<Record<string, string>>
  readonly args: ReadonlyArray<string>
  readonly now: () => number
  readonly print: (text: string | Uint8Array) => void
  /** The boundary of a stranger's project. Files outside it count as missing. */
  readonly boundary?: CheckoutBoundary
  /** The variables that the project does not get, and that have made-up values instead. */
  readonly withheld?: ReadonlyArray<string>
}

/** The ways in which a caller follows the builds of a deploy, and ends them. */
export interface BuildHooks extends Pick<DeployContext, "standInFor" | "onInterrupt"> {
  /** Also gets every event of the deploy. */
  readonly onEvent?: (event: DeployEvent) => void
  readonly mayBuild?: BuildWatcher
}

/** A project with stand-ins for what its checkout lacks. */
export interface AssumedProject {
  readonly project: ProjectToDeploy
  /** The values of `--path` that the project needs. */
  readonly answers: Answers
  /** The specs of a first deploy, which show what the project expects of its cluster. */
  readonly specs: StackSpecs
  readonly madeUp: Readonly<Record<string, string>>
  /** The names of the variables that its files use. */
  readonly variables: ReadonlyArray<string>
  readonly assumed: Assumptions
}

/** A project is valid, but no cluster can run it, or it has no service to run. */
export class ProjectRefused extends CliError {}

/** Reads a project, and deploys it. Its constructor and methods throw the command's CliError. */
export class SimulatedDeploy {
  readonly flags: DeployFlags & { readonly help?: boolean }
  readonly #request: DeployRequest
  readonly #parsed: ReturnType<typeof parseCommand>
  readonly #printer: DeployPrinter
  readonly #caller: Pick<DeployContext, "cwd" | "env" | "now">

  constructor(request: DeployRequest) {
    const { directory, env, args, now, print } = request
    this.#request = request
    this.#parsed = parseCommand(command, commandPath, args)
    this.flags = this.#parsed.flags as DeployFlags
    this.#printer = new DeployPrinter({ out: print, err: writesText(print), now }, printOptionsOf(this.flags))
    this.#caller = {
      cwd: logicalDirectory({ cwd: directory, env }),
      // Use neither the user's logins nor buildx, which would build on a real engine.
      env: { ...env, DOCKER_CONFIG: "/nonexistent", DOCKER_BUILDKIT: "0" },
      now,
    }
  }

  /** Reads the project as it is, or with another loader. */
  read(load?: typeof loadWith): Promise<ProjectToDeploy> {
    const { directory, files, name, boundary } = this.#request
    const { flags } = this
    const choice = {
      ...choiceOf(flags),
      files: [...files, ...flags.file],
      ...(name && !this.#parsed.changed.has("project-name") && { name }),
    }
    const skipsDotEnv = boundary?.excludes(join(directory, ".env"))
    const env = { ...this.#caller.env, ...(skipsDotEnv && { COMPOSE_DISABLE_ENV_FILE: "1" }) }
    const reader = { ...this.#caller, env, err: this.#printer.output.err, stdin: async () => Buffer.alloc(0) }
    const options = { ...printOptionsOf(flags), services: this.#parsed.args, prune: flags.prune }
    return readForDeploy(reader, choice, options, load)
  }

  /** Reads the project with stand-ins for its variables and files. `nodes` are those of its cluster, if that exists. */
  async readAssuming(nodes: ReadonlyArray<NodeAttributes> = []): Promise<AssumedProject> {
    const { boundary, withheld } = this.#request
    let checkout: AssumedCheckout | undefined
    const read = await this.read((services, input) => {
      checkout = new AssumedCheckout({ ...input, withheld, readFile: boundary?.readFile ?? input.readFile })
      return checkout.loadProject((supplied) => loadWith(services, { ...input, ...supplied }))
    })
    if (checkout === undefined) throw new Error("the project was read without its loader")
    const { readFile, madeUp, variables } = checkout

    // Absolute paths and the devices of volumes can be the project's too, and the boundary must see them.
    const { loaded, fitting } = withKnowablePlacement(boundary ? withProjectPaths(read, [], []) : read, nodes)
    const given = answersIn(deployOptionsOf(this.flags, []), loaded.directory)
    const { project, answers, assumed } = assumeMounts(loaded, given, (path) => boundary?.excludes(path) ?? false)
    const draft = draftDeploy(project, { namespace: project.project.name, readFile, standInFor: builtImage })
    const { specs, shippedPaths } = Result.getOrThrowWith(
      draft,
      (errors) => new ProjectRefused(renderErrors(errors, "deploy")),
    )
    return {
      project: { ...project, readFile },
      answers,
      specs: withoutMountsOf(shippedPaths, specs),
      madeUp,
      variables,
      assumed: [fitting, ...checkout.assumed, assumed],
    }
  }

  /** Deploys the project. Virtual time passes while the command waits. */
  async deploy(
    cluster: Simulation,
    project: ProjectToDeploy,
    answers: Answers = new Map(),
    hooks: BuildHooks = {},
  ): Promise<void> {
    const { onEvent: follow, mayBuild, ...ofBuilds } = hooks
    const host = cluster.world.mostUpToDateManager()
    if (host === undefined) throw new Error("no manager is up to deploy to")
    const requests = new BlockingRequests(cluster, mayBuild)
    const gateway = new HostGateways(cluster.world, requests).gateway(host)
    const app = Effect.runSync(makeApp({ gateway, simulation: undefined, hosts: [] }))
    const { boundary } = this.#request
    const context: DeployContext = {
      ...this.#caller,
      ...ofBuilds,
      isAnonymous: boundary !== undefined,
      // A build context follows no links, so `.git` is the only part of it that can be outside the boundary.
      ...(boundary && { isPrivate: (path) => /^\.git$/i.test(basename(path)) && boundary.excludes(path) }),
      engine: engineOf(HttpEffect.toWebHandler(app)),
      host: "",
      sleep: async (span) => requests.wait(span),
    }

    const options = deployOptionsOf(this.flags, this.#parsed.args)
    const { listener } = this.#printer
    const onEvent = (event: DeployEvent): void => {
      follow?.(event)
      listener.onEvent?.(event)
    }
    await deploy(context, project, { ...options, paths: [...answers, ...(options.paths ?? [])], ...listener, onEvent })
  }
}

/** A project whose constraints simulated nodes can meet. `fitting` is what that assumes. */
function withKnowablePlacement<A extends Pick<ProjectToDeploy, "project">>(
  given: A,
  nodes: ReadonlyArray<NodeAttributes>,
): { readonly loaded: A; readonly fitting: ReadonlyArray<string> } {
  const fitting = new Set<string>()
  const project = mapServices(given.project, (service) => {
    const { placement } = service.deploy ?? {}
    if (placement?.constraints === undefined) return service
    const { constraints, assumed } = knowableConstraints(placement.constraints, nodes)
    for (const one of assumed) fitting.add(one)
    return { ...service, deploy: { ...service.deploy, placement: { ...placement, constraints } } }
  })
  return { loaded: { ...given, project }, fitting: [...fitting] }
}

/** A draft without the mounts of these paths. The deploy ships them, so no node needs to have them. */
const withoutMountsOf = (paths: ReadonlyArray<string>, specs: StackSpecs): StackSpecs => ({
  ...specs,
  services: specs.services.map((spec) => {
    const Mounts = mountsOf(spec).filter(({ Source = "" }) => !paths.includes(Source))
    return {
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts } },
    }
  }),
})
