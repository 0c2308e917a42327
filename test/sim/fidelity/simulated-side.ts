import { join } from "node:path"
import { textOf } from "../../../core/files/bytes.ts"
import type { VolumeFiles } from "../../../nodes/engine/project-files/volume-files.ts"
import { answersTo, editCheckout, owner, uploadFlags } from "../../../testbed/beside-compose/checkout.ts"
import { ownFolder } from "../../../testbed/beside-compose/compose-file.ts"
import type { Observation } from "../../../testbed/beside-compose/judge.ts"
import { type Fact, parseFacts, probeScript } from "../../../testbed/beside-compose/probe.ts"
import { images, imageVolume, type Project, serviceOf } from "../../../testbed/beside-compose/project.ts"
import type { Deployment, Side } from "../../../testbed/beside-compose/run.ts"
import type { Step } from "../../../testbed/beside-compose/steps.ts"
import { ProjectCluster } from "../../cli/stack/project.ts"

/** No simulated registry has these images, so a deploy ships them. */
const prefix = "nosuch"

const dockerfile = `FROM busybox
RUN mkdir -p ${ownFolder} ${imageVolume} && chmod 1777 ${ownFolder} && echo app:x:${owner}:${owner}::/:/bin/sh >>/etc/passwd
RUN echo from the image >${imageVolume}/schema && chown ${owner}:${owner} ${imageVolume}
`

function linesIn(files: VolumeFiles, path: string): ReadonlyArray<string> {
  if (files.stat(path)?.type !== "file") return files.list(path).flatMap((name) => linesIn(files, `${path}/${name}`))
  return Buffer.from(files.read(path)).toString().split("\n")
}

/** `drydock deploy` of generated projects, each on a simulated cluster of its own. */
export class SimulatedSide implements Side {
  readonly #clusters = new Map<Project, ProjectCluster>()

  async deploy(project: Project, step: Step): Promise<Deployment> {
    const shop = await this.#clusterOf(project)
    const folder = join(shop.folder, project.name)
    editCheckout(folder, project, step)

    if (step === "rollback") {
      const { code, text: output } = await shop.run("stack", "rollback", project.name)
      return { outcome: code === 0 ? "deployed" : "failed", output }
    }

    const flags = new Set(uploadFlags(project, step))
    for (;;) {
      const { code, text: output } = await shop.run(
        "deploy",
        "--timeout",
        "3m",
        "--project-directory",
        folder,
        ...flags,
      )
      if (code === 0) return { outcome: "deployed", output }
      if (code !== 1 || !/compose\.yaml:\d+/.test(output)) return { outcome: "failed", output }
      const answers = answersTo(output).filter((answer) => !flags.has(answer))
      if (answers.length === 0) return { outcome: "refused", output }
      for (const answer of answers) flags.add(answer)
    }
  }

  async disturb(step: Step): Promise<void> {
    for (const { cluster } of this.#clusters.values()) {
      const tasks = cluster.running()
      const hosts = cluster.world.hosts.map(({ name }) => name)
      for (const task of step === "crash" ? tasks : [])
        cluster.act({
          do: "exit",
          host: cluster.hostOf(task) ?? "",
          container: task.Status.ContainerStatus?.ContainerID ?? "",
          exitCode: 137,
        })
      for (const host of step === "engine restart" ? hosts : []) {
        cluster.act({ do: "engine-down", host })
        cluster.run("5s")
        cluster.act({ do: "engine-up", host })
      }
      if (step === "drain") cluster.act({ do: "drain", host: cluster.hostOf(tasks[0]) ?? "" })
      for (const { ID, Spec } of step === "end of the drain" ? cluster.nodes() : [])
        if (Spec.Availability === "drain") cluster.act({ do: "activate", host: ID })
      cluster.run("2m")
    }
  }

  async observe(project: Project, step: Step, expected: ReadonlyArray<string> = []): Promise<Observation> {
    const { cluster } = await this.#clusterOf(project)
    const peers = [...new Set(expected.map(serviceOf))]
    const observation = new Map<string, ReadonlyArray<Fact>>()
    for (const service of project.services) {
      for (const task of cluster.running(`${project.name}_${service.name}`)) {
        const replica = `${service.name}.${task.Slot}`
        const script = probeScript(step, { service, replica, host: cluster.hostOf(task) ?? "", peers })
        const facts = expected.includes(replica) ? parseFacts(textOf(cluster.exec(task, script).stdout)) : []
        observation.set(replica, facts ?? [])
      }
    }
    return observation
  }

  linesSetAside(project: Project): ReadonlyArray<string> {
    const hosts = this.#clusters.get(project)?.cluster.world.hosts ?? []
    return hosts.flatMap(({ engine }) =>
      engine.volumes().flatMap(({ Name }) => linesIn(engine.volumeFolder, `${Name}/set-aside`)),
    )
  }

  async explain(project: Project): Promise<string> {
    const shop = await this.#clusterOf(project)
    return (await shop.run("why", project.name)).text
  }

  async remove(project: Project): Promise<void> {
    this.#clusters.delete(project)
  }

  async #clusterOf(project: Project): Promise<ProjectCluster> {
    const known = this.#clusters.get(project)
    if (known) return known

    const shop = new ProjectCluster({ strict: true })
    shop.parts = {
      env: { DOCKER_BUILDKIT: "0", DOCKER_CONFIG: shop.folder, IMAGES: prefix, HOST_FOLDER: "/srv/host" },
    }
    for (const [name, changes] of Object.entries(images)) {
      shop.write("image/Dockerfile", dockerfile + changes.join("\n"))
      const { code, text } = await shop.run("build", "-t", `${prefix}/${name}`, "image")
      if (code !== 0) throw new Error(text)
    }
    this.#clusters.set(project, shop)
    return shop
  }
}
