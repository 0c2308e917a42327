import { serviceNetworks } from "../../core/model/network.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { complete } from "../../core/work.ts"
import { planStack } from "../../nodes/manager/stacks/plan.ts"
import type { ClusterState } from "../../nodes/manager/stacks/state.ts"
import { previewedStep, type Step, shownStep } from "../../nodes/manager/stacks/steps.ts"
import {
  changesStack,
  type Deployed,
  type FileKind,
  type PlanOptions,
  type ReleaseOptions,
  versionOfLabel,
  versionPrefix,
  type WantedStack,
} from "../../nodes/protocol/release.ts"
import { conditionOf, outlooks } from "../../scheduler/condition/condition.ts"
import type { Plan } from "../../scheduler/plan/plan.ts"
import { specDigest } from "../../scheduler/spec-diff.ts"
import * as api from "../api/index.ts"
import { overlay } from "../caller.ts"
import { CliError, isUncertain } from "../errors.ts"
import { recordWrites } from "../recording.ts"
import type { Service } from "../types.ts"
import { checkPlan, lacksReleases } from "./commit.ts"
import { comparedSecrets } from "./compare-secrets.ts"
import type { Deadline, ReleaseCaller } from "./deadline.ts"
import type { OnSteps } from "./events.ts"
import { exitCodes } from "./exit-codes.ts"
import type { Logins } from "./images.ts"
import { failureOf, StepSender } from "./step-sender.ts"

/** Deploys to a cluster that keeps no releases. The plan is made here, and its steps are requests of the Engine API. */
export async function deployStepByStep(
  deadline: Deadline,
  stack: WantedStack,
  logins: Logins,
  { preview, ...options }: PlanOptions & Pick<ReleaseOptions, "preview">,
  onSteps?: OnSteps,
): Promise<Deployed> {
  const { caller } = deadline
  const services = await api.listServices(caller.engine)
  const state = await readState(caller, stack, services)
  const plan = complete(planStack(stack, state, options))
  const known = { stack: stack.Name, services, files: state.files, logins }
  if (preview) {
    const recorded = recordWrites(caller.engine)
    const sender = new StepSender(overlay(caller, { engine: recorded.engine }), known)
    const hasEffects = preview === "effects" && plan.Refusals.length === 0
    // The removal of an unused secret or config moves no task, and managers cannot plan it.
    const relevant = plan.Steps.filter(({ Action, Kind }) => Action !== "remove" || Kind === "service")
    for (const step of hasEffects ? relevant : []) await sender.send(step)
    const Warnings = [...plan.Warnings, ...plan.Steps.flatMap(unreadSecret)]
    const Effects = hasEffects ? await effectsOf(caller, recorded.changes) : undefined
    return { ...plan, Warnings, Steps: plan.Steps.map(previewedStep), Services: [], ...(Effects && { Effects }) }
  }
  checkPlan(caller, plan)
  const sender = new StepSender(caller, { ...known, deadline, onSteps, isChange: plan.Steps.some(changesStack) })
  await sender.checkSecrets(plan.Steps)
  return { ...plan, Steps: plan.Steps.map(shownStep), Services: await sendAll(deadline, sender, plan.Steps) }
}

function unreadSecret(step: Step): ReadonlyArray<string> {
  if (step.Kind !== "secret" || step.Action === "create" || step.Action === "remove") return []
  if (step.Spec.Labels?.[versionOfLabel] !== undefined) return []
  return [`secret ${step.Name} cannot be read on this cluster. If its content has changed, the deploy needs --rotate`]
}

async function readState(
  caller: ReleaseCaller,
  stack: WantedStack,
  services: ReadonlyArray<Service>,
): Promise<ClusterState> {
  const networks = [...(await api.listNetworks(caller.engine))]
  // In Docker's swarm, specs refer to host and bridge by IDs that the list does not have.
  const targets = stack.Services.flatMap(({ TaskTemplate }) => TaskTemplate.Networks ?? []).map(({ Target }) => Target)
  for (const name of serviceNetworks.filter((name) => targets.includes(name)))
    networks.push(await api.inspectNetwork(caller.engine, name, { query: { scope: "swarm" } }))
  const used = stack.Services.flatMap(referencesOf)
  const filesOf = async (kind: FileKind, own: WantedStack["Secrets"]) => {
    // The filter matches the beginning of a name, and so finds versions too. Listing all configs would read their data.
    const names = [
      ...own.map(({ Name }) => versionPrefix(Name)),
      ...used.filter((file) => file.kind === kind).map(({ name }) => name),
    ]
    return names.length === 0 ? [] : api.listData(caller.engine, kind, { filters: names.map((name) => ["name", name]) })
  }
  const stuck = new Set<string>()
  for (const service of services)
    if (stackNameOf(service.Spec) === stack.Name && (await isStuck(caller, service))) stuck.add(service.ID)
  return {
    services,
    stuck,
    networks: networks.filter(({ Scope }) => Scope !== "local"),
    localNetworks: networks.filter(({ Scope }) => Scope === "local").map(({ Name }) => Name),
    files: {
      secret: await comparedSecrets(caller, await filesOf("secret", stack.Secrets), stack.Secrets),
      config: await filesOf("config", stack.Configs),
    },
    released: [],
    data: { volumes: [], unrecorded: [], nodes: [] },
    isAtomic: false,
  }
}

async function isStuck(caller: ReleaseCaller, service: Service): Promise<boolean> {
  // Only a job's tasks are needed. Other services are stuck only if their update is paused, which shows without tasks.
  const tasks = service.JobStatus ? await api.listTasks(caller.engine, { filters: [["service", service.ID]] }) : []
  const { state } = complete(
    conditionOf(service, tasks, { now: caller.now(), isDown: () => false, isCurrent: () => true }),
  )
  return outlooks[state] === "stuck"
}

/** The predicted effects of these changes. Undefined in Docker's swarm, which cannot predict them. */
async function effectsOf(caller: ReleaseCaller, Changes: ReadonlyArray<object>): Promise<Plan | undefined> {
  try {
    return await api.planChanges(caller.engine, { body: { Changes } })
  } catch (error) {
    if (lacksReleases(error)) return undefined
    throw error
  }
}

async function sendAll(
  deadline: Deadline,
  sender: StepSender,
  steps: ReadonlyArray<Step>,
): Promise<Deployed["Services"]> {
  const services: Array<Deployed["Services"][number]> = []
  for (const [index, step] of steps.entries()) {
    try {
      deadline.checkInterrupt()
      const service = await sender.send(step)
      if (service) services.push({ ID: service.ID, Name: step.Name, Digest: specDigest(service.Spec) })
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      const failure = failureOf(step, error)
      const exitCode = isUncertain(error) ? exitCodes.unknown : exitCodes.failed
      if (exitCode === exitCodes.failed && !sender.hasChanged) throw new CliError(failure)
      const count = `${steps.slice(0, index).filter(changesStack).length} of ${steps.filter(changesStack).length}`
      throw new CliError(`${failure}\nThe deploy stopped after ${count} steps. Deploy again to finish it`, exitCode)
    }
  }
  return services
}
