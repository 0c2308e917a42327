// What both sides do to a real engine. It uses the API, because each start of the docker CLI costs CPU time.
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import * as Schema from "effect/Schema"
import { call } from "../../api.ts"
import type { Dockerd } from "../../dockerd.ts"
import { eventually, hang_ms } from "../../eventually.ts"
import { makeRootfs } from "../../images.ts"
import { type ContainerView, containersOf, createdId } from "../../views.ts"
import { owner } from "../checkout.ts"
import { ownFolder, requestTo } from "../compose-file.ts"
import { type Fact, parseFacts, probeScript, proxyScript } from "../probe.ts"
import { images, imageVolume, type Project, portOf, serviceOf } from "../project.ts"
import type { Step } from "../steps.ts"

export interface Replica {
  /** Such as "app.1". */
  readonly name: string
  readonly engine: Dockerd
  readonly container: string
  /** What it would get as /var/run/docker.sock. */
  readonly socketPath: string
}

export const slowly = { every_ms: 1_000 }

/** A GET, or a POST if there is a body. It must succeed. */
export async function request(socketPath: string, path: string, body?: object): Promise<unknown> {
  const answer = await call(socketPath, body ? "POST" : "GET", path, { body, timeout_ms: hang_ms })
  if (answer.error !== "") throw new Error(`${path}: ${answer.status} ${answer.error}`)
  return answer.body
}

export const withLabel = (label: string): string => `filters=${encodeURIComponent(JSON.stringify({ label: [label] }))}`

export async function runningContainers(engine: Dockerd, label: string): Promise<ReadonlyArray<ContainerView>> {
  const listed = containersOf(await request(engine.socketPath, `/containers/json?${withLabel(label)}`))
  return listed.filter(({ State }) => State === "running")
}

export async function importProjectImages(engine: Dockerd, prefix: Project["images"]): Promise<void> {
  const folder = join(engine.folder, "project-image")
  const inImage = (path: string): string => join(folder, "rootfs", path)
  for (const path of ["/etc", "/tmp", ownFolder, imageVolume]) mkdirSync(inImage(path), { recursive: true })
  for (const path of ["/tmp", ownFolder]) chmodSync(inImage(path), 0o1777)
  writeFileSync(inImage("/etc/passwd"), `root:x:0:0::/:/bin/sh\napp:x:${owner}:${owner}::/:/bin/sh\n`)
  writeFileSync(inImage(`${imageVolume}/schema`), "from the image\n")
  chownSync(inImage(imageVolume), owner, owner)

  const rootfs = makeRootfs(folder, "/bin/busybox")
  for (const [name, changes] of Object.entries(images))
    await engine.docker("import", ...changes.flatMap((change) => ["--change", change]), rootfs, `${prefix}/${name}`)
}

/** Fails if the container stops meanwhile. */
export async function probe(
  project: Project,
  step: Step,
  { name, engine, container, socketPath }: Replica,
  running: ReadonlyArray<string>,
): Promise<ReadonlyArray<Fact>> {
  const service = project.services.find((service) => service.name === serviceOf(name))
  const peers = [...new Set(running.map(serviceOf))]
  if (service === undefined && project.proxy === "socket") return backendsOn(engine, project, running)
  const script = service
    ? probeScript(step, { service, replica: name, host: basename(engine.folder), peers })
    : proxyScript(peers.includes("app") ? portOf(project) : undefined)

  // With a terminal, the output comes as plain text instead of frames.
  const exec = { Cmd: ["sh", "-c", script], AttachStdout: true, Tty: true }
  const id = createdId(await request(engine.socketPath, `/containers/${container}/exec`, exec))
  const output = String(await request(engine.socketPath, `/exec/${id}/start`, { Tty: true }))
  const facts = parseFacts(output.replaceAll("\r\n", "\n"))
  if (facts === undefined) throw new Error(`the probe of ${project.name} ${name} was cut short: ${output.slice(-200)}`)

  const startsStandalone = project.hasStandalone && name === "app.1" && (step === "first deploy" || step === "drain")
  return startsStandalone ? [...(await runStandalone(socketPath, project, container)), ...facts] : facts
}

const imageOf = Schema.decodeUnknownSync(Schema.Struct({ Image: Schema.String }))
const exitOf = Schema.decodeUnknownSync(Schema.Struct({ StatusCode: Schema.Number }))

/** Starts a container on the project's network, as JupyterHub does. It sends a request to the app. */
async function runStandalone(socketPath: string, { name }: Project, app: string): Promise<ReadonlyArray<Fact>> {
  const outcome = (value: string): ReadonlyArray<Fact> => [
    { verb: "starts", subject: "a container on its network", value },
  ]
  const { Image } = imageOf(await request(socketPath, `/containers/${app}/json`))
  // An image that compose has built carries the project's label, and the standalone container is not to count as its replica.
  const Labels = { "com.docker.compose.project": "" }
  // Another replica of the app may not listen yet.
  const script = `for try in 1 2 3 4 5; do ${requestTo("app")} && exit; sleep 2; done; exit 1`
  const body = { Image, Labels, Cmd: ["sh", "-c", script], HostConfig: { NetworkMode: `${name}_default` } }
  const created = await call(socketPath, "POST", "/containers/create", { body, timeout_ms: hang_ms })
  if (created.error !== "") return outcome(created.error)

  const path = `/containers/${createdId(created.body)}`
  try {
    await request(socketPath, `${path}/start`, {})
    return outcome(`exit code ${exitOf(await request(socketPath, `${path}/wait`, {})).StatusCode}`)
  } finally {
    await call(socketPath, "DELETE", `${path}?force=1&v=1`, { timeout_ms: hang_ms })
  }
}

/** What a proxy would find through its engine's socket. */
async function backendsOn(
  engine: Dockerd,
  { name }: Project,
  running: ReadonlyArray<string>,
): Promise<ReadonlyArray<Fact>> {
  const labelled = await runningContainers(engine, "traefik.enable=true")
  const found = labelled.filter(({ Labels }) => Labels["com.docker.compose.project"] === name)
  const hasApp = running.map(serviceOf).includes("app")
  return [
    ...(hasApp ? [{ verb: "lists", subject: "backends", value: String(found.length) }] : []),
    { verb: "runs", subject: "", value: "" },
  ]
}

const inspected = Schema.decodeUnknownSync(
  Schema.Struct({ State: Schema.Struct({ Pid: Schema.Number, Restarting: Schema.Boolean }) }),
)

/** Kills the containers' processes. After `docker kill`, the engine would ignore their restart policies. */
export async function crashContainers(engine: Dockerd, label: string): Promise<void> {
  const crash = async ({ Id }: ContainerView): Promise<void> => {
    const state = async (): Promise<ReturnType<typeof inspected>["State"]> => {
      const { status, body } = await call(engine.socketPath, "GET", `/containers/${Id}/json`, { timeout_ms: hang_ms })
      return status === 404 ? { Pid: 0, Restarting: false } : inspected(body).State
    }
    const { Pid } = await state()
    if (Pid === 0) return

    try {
      process.kill(Pid, "SIGKILL")
    } catch (error) {
      const hasExited = error instanceof Error && "code" in error && error.code === "ESRCH"
      if (!hasExited) throw error
    }
    const isHandled = (): Promise<boolean> => state().then((now) => now.Pid !== Pid && !now.Restarting)
    await eventually("the engine has handled the crash", isHandled, slowly)
  }
  await Promise.all((await runningContainers(engine, label)).map(crash))
}

/** As `systemctl restart docker` does. */
export async function restartEngine(engine: Dockerd): Promise<void> {
  if (engine.pid !== undefined) process.kill(engine.pid, "SIGTERM")
  await eventually("the engine has stopped", () => engine.pid === undefined)
  await engine.start()
}
