import { offerLabels } from "../../../../core/model/labels/values/offer.ts"
import { Checkout, sleeper } from "../../../client/deploy/project.ts"

export const server = { ...sleeper, restart: "always" }
export const socket = "/var/run/docker.sock:/var/run/docker.sock:ro"
export const hostNames = ["manager1", "worker1", "worker2"]

export const on = (host: string) => ({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } })

/** A project on three nodes that allow the host's network. It is judged by the engines' containers. */
export class Site extends Checkout {
  constructor(seed = "ties", size: object = {}) {
    const labels = { [offerLabels.allowed]: "host-namespaces" }
    super({ seed, workers: 2, sizes: Object.fromEntries(hostNames.map((name) => [name, { labels, ...size }])) })
  }

  /** Declares the named volumes that the services mount. */
  declare(services: Record<string, object>): void {
    const mounts = Object.values(services).flatMap((service): Array<string> => Object(service).volumes ?? [])
    const names = mounts.flatMap((mount) => /^\w+(?=:)/.exec(mount) ?? [])
    this.save(services, { volumes: Object.fromEntries(names.map((name) => [name, {}])) })
  }

  /** The running containers of these services, or of all. */
  containers(...services: ReadonlyArray<string>) {
    const isAsked = (name: string) => services.length === 0 || services.some((key) => name.startsWith(`shop_${key}.`))
    return this.cluster.world.hosts.flatMap(({ name: host, engine }) =>
      engine
        .containers()
        .filter(({ Name, State }) => State.Status === "running" && isAsked(Name))
        .map(({ Name }) => ({ name: Name, host })),
    )
  }

  hosts(...services: ReadonlyArray<string>): ReadonlyArray<string> {
    return [...new Set(this.containers(...services).map(({ host }) => host))].sort()
  }

  activate(host: string) {
    return this.run("node", "update", "--availability", "active", host)
  }

  /** Runs the commands that a text quotes, as its reader would, and answers their questions with yes. */
  async follow(text: string): Promise<void> {
    this.parts = { stdin: async () => Buffer.from("y\n") }
    for (const [, command = ""] of text.matchAll(/'drydock ((?:volume move|service update) [^']+)'/g)) {
      const { code, text: answer } = await this.run(...command.split(" "))
      if (code !== 0) throw new Error(`${command}: ${answer}`)
    }
    this.cluster.run("30s")
  }
}
