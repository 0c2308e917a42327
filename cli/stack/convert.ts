import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { dependsOnTarget, stackTarget } from "../../client/stack-target.ts"
import { descope } from "../../compose/convert/context.ts"
import { droppedText, type StackTarget } from "../../compose/convert/project/target.ts"
import { convertStack, type StackSpecs } from "../../compose/convert.ts"
import type { LoadedStack } from "../../compose/load.ts"
import { renderErrors } from "../../compose/render.ts"
import { containerKeysOf } from "../../core/model/carried/container-keys.ts"
import { offerOf, simulatedKeys, simulatedMark } from "../../core/model/carried/offer.ts"
import { shownText } from "../../core/shown-text.ts"
import type { Cli } from "../cli.ts"
import { readFile } from "./files.ts"
import { stackFilter } from "./namespace.ts"

/** Converts a stack for the cluster that the command talks to, and warns of the keys that have no effect there. */
export async function convertForCluster(cli: Cli, loaded: LoadedStack, namespace: string): Promise<StackSpecs> {
  const convert = (target?: StackTarget): StackSpecs =>
    Result.getOrThrowWith(
      convertStack(loaded, { namespace, readFile, target }),
      (errors) => new CliError(renderErrors(errors, "deploy")),
    )
  // Errors in the files come before any request, and most stacks are the same for every cluster.
  const general = convert()
  if (!dependsOnTarget(general)) return report(cli, general)
  await checkManager(cli)
  const nodes = await api.listNodes(cli.engine)
  const services = await api.listServices(cli.engine, { filters: [stackFilter(namespace)] })
  const deployed = services.map(({ Spec }) => Spec)
  const specs = convert(stackTarget(nodes, deployed))
  const isSimulated = nodes.some(({ Description = {} }) => offerOf(Description).features.includes(simulatedMark))
  return report(cli, specs, isSimulated ? simulationNotes(specs) : [])
}

export async function checkManager(cli: Cli): Promise<void> {
  const info = await api.getInfo(cli.engine)
  if (info.Swarm?.ControlAvailable === true) return
  checkNotInDockerSwarm(info)
  throw new CliError(
    'this node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again',
  )
}

function report(cli: Cli, specs: StackSpecs, more: ReadonlyArray<string> = []): StackSpecs {
  const notes = [...(specs.notes ?? []), ...more].map((note) => `Note: ${note}\n`)
  cli.err(shownText(droppedText(specs.dropped ?? []) + notes.join("")))
  return specs
}

const simulationNotes = ({ namespace, services }: StackSpecs): ReadonlyArray<string> =>
  services.flatMap(({ Name, TaskTemplate }) => {
    const idle = Object.keys(containerKeysOf(TaskTemplate)).filter((member) => !simulatedKeys.includes(member))
    if (idle.length === 0) return []
    return `${descope(namespace, Name)} has settings that simulated engines show but do not apply: ${idle.join(", ")}`
  })

/** sudo drops DOCKER_HOST, so `sudo docker swarm init` reaches the engine instead of the daemon. */
export function checkNotInDockerSwarm(info: api.Info): void {
  if (info.Swarm?.LocalNodeState === "inactive" && api.swarmModeWarningOf(info))
    throw new CliError(
      "this host is in Docker's own swarm, not in Drydock's. 'drydock migrate' moves its services.\nIf 'sudo docker swarm init' has made it by mistake: sudo docker swarm leave --force && sudo drydock swarm init",
    )
}
