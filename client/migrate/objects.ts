import { readFileSync } from "node:fs"
import { messageOf } from "../../core/thrown.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { frames } from "../stream.ts"
import type { Secret } from "../types.ts"
import { objectKey, recordCopies } from "./compare.ts"
import type { SwarmContext } from "./context.ts"
import { isRunning, readInventory, readObjects, type SwarmObjects } from "./inventory.ts"
import type { PlannedHost } from "./plan.ts"
import { helperPrefix, networkSpec } from "./specs.ts"

/** The service of the old swarm through which secrets are read. */
export const secretReader = { name: `${helperPrefix}secrets`, hosts: [] }

/** Copies the networks, configs and secrets that the new swarm lacks. */
export async function copyObjects(context: SwarmContext): Promise<void> {
  const { docker, drydock, plan } = context
  const from = await readInventory(docker.engine)
  const to = await readObjects(drydock.engine)
  const secrets = lacking(from.secrets, to.secrets)
  recordCopies(context, from, [
    ...lackingNetworks(from, to).map(({ Name }) => objectKey("network", Name)),
    ...lacking(from.configs, to.configs).map(({ Spec }) => objectKey("config", Spec.Name)),
    ...secrets.map(({ Spec }) => objectKey("secret", Spec.Name)),
  ])
  await copyNetworksAndConfigs(drydock.engine, from, to)
  // An interrupted run may have left the service behind.
  await docker.removeAfterReaping(secretReader)
  const unread = secrets.filter(({ Spec }) => plan.secretFiles[Spec.Name] === undefined)
  try {
    const read = unread.length > 0 ? await startReader(context, from, unread) : undefined
    for (const secret of secrets) {
      const file = plan.secretFiles[secret.Spec.Name]
      const data = file === undefined ? await read?.(secret) : readSecretFile(file)
      await drydock.engine.post("/secrets/create", { body: { ...secret.Spec, Data: data?.toString("base64") } })
    }
  } finally {
    await docker.removeAfterReaping(secretReader)
  }
}

export async function copyNetworksAndConfigs(engine: Engine, from: SwarmObjects, to: SwarmObjects): Promise<void> {
  for (const network of lackingNetworks(from, to)) await engine.post("/networks/create", { body: networkSpec(network) })
  for (const { Spec } of lacking(from.configs, to.configs)) await engine.post("/configs/create", { body: Spec })
}

const lackingNetworks = (from: SwarmObjects, to: SwarmObjects): SwarmObjects["networks"] =>
  from.networks.filter((network) => !network.Ingress && !to.networks.some(({ Name }) => Name === network.Name))

/** A host that can run the task through which secrets are read. */
export const readerHost = (hosts: ReadonlyArray<PlannedHost>, nodes: SwarmObjects["nodes"]): PlannedHost | undefined =>
  hosts.find(
    ({ nodeId, engine }) => engine && nodes.some(({ ID, Spec }) => ID === nodeId && Spec.Availability === "active"),
  )

export const noReaderHost =
  "secrets are read through a task, but no active host is reachable: use --ssh or --node, or pass their files with --secret"

export const lacking = <A extends Pick<Secret, "Spec">>(
  wanted: ReadonlyArray<A>,
  there: ReadonlyArray<A>,
): ReadonlyArray<A> => wanted.filter(({ Spec }) => !there.some((one) => one.Spec.Name === Spec.Name))

export function readSecretFile(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    throw new CliError(`--secret: ${messageOf(error)}`)
  }
}

/**
 * Starts a task with the secrets, and returns a function that reads one. The API never shows a secret's content, but a
 * task has it in memory, and the output of an exec is in no log.
 */
async function startReader(
  { docker, plan, connect, helperImage }: SwarmContext,
  { nodes }: SwarmObjects,
  secrets: ReadonlyArray<Secret>,
): Promise<(secret: Secret) => Promise<Buffer>> {
  const unreadable = secrets.find(({ Spec }) => Spec.Templating || Spec.Driver?.Name)
  if (unreadable)
    throw new CliError(`secret ${unreadable.Spec.Name} cannot be read: create it in the new swarm yourself`)
  const host = readerHost(plan.hosts, nodes)
  if (host?.engine === undefined) throw new CliError(noReaderHost)
  const Secrets = secrets.map(({ ID, Spec }) => ({
    SecretID: ID,
    SecretName: Spec.Name,
    File: { Name: ID, UID: "0", GID: "0", Mode: 0o400 },
  }))
  await docker.start({
    Name: secretReader.name,
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec: {
        Image: helperImage,
        Command: ["sleep", "3600"],
        User: "0",
        StopSignal: "SIGKILL",
        Healthcheck: { Test: ["NONE"] },
        Secrets,
      },
      Placement: { Constraints: [`node.id==${host.nodeId}`] },
      // The task is not restarted once it completes, so a service that nobody removes does not hold the secrets for
      // ever.
      RestartPolicy: { Condition: "on-failure", Delay: 1e9 },
    },
  })
  await docker.awaitRunning([secretReader]).catch((error: unknown) => {
    throw new CliError(
      `${messageOf(error)}\nName an image with sh, sleep and cat that ${host.name} can run: --helper-image`,
    )
  })
  const task = (await docker.tasks(await docker.service(secretReader.name))).find(isRunning)
  const engine = connect(host.engine)
  return (secret) => readMounted(engine, task?.Status.ContainerStatus?.ContainerID ?? "", secret)
}

async function readMounted(engine: Engine, containerId: string, { ID, Spec }: Secret): Promise<Buffer> {
  // The ID marks the end: a connection that breaks must not pass for a shorter secret.
  const body = { AttachStdout: true, Cmd: ["sh", "-c", 'cat "/run/secrets/$1" && printf %s "$1"', "sh", ID] }
  const { Id } = await api.createExec(engine, containerId, { body })
  const stream = engine.stream(at("exec", Id, "/start"), {
    method: "POST",
    body: {},
    signal: AbortSignal.timeout(120_000),
  })
  const chunks: Array<Buffer> = []
  for await (const { output, data } of frames(stream)) if (output === "stdout") chunks.push(data)
  const all = Buffer.concat(chunks)
  if (all.subarray(-ID.length).toString() !== ID) throw new CliError(`secret ${Spec.Name} could not be read completely`)
  return all.subarray(0, -ID.length)
}
