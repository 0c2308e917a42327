import * as Result from "effect/Result"
import { expect } from "vitest"
import { CliError } from "../../../../client/errors.ts"
import { splitWords } from "../../../../core/go/words.ts"
import { type ContainerView, listContainers } from "../../../../sim/cluster/containers.ts"
import type { Host } from "../../../../sim/world/host.ts"
import type { Outcome } from "../../../cli/stack/project.ts"
import { Shop } from "../../../support/shop.ts"

const orders = "1,anchor\n2,rope\n"

/** An operator interrupts a command that waits for longer. */
const command_ms_max = 180_000

/** Every program serves a page once it has started, so one request shows whether it works. */
const program = (start: string, deploy: object) => ({
  image: "busybox",
  stop_signal: "SIGKILL",
  command: ["sh", "-ec", `${start}\nmkdir -p /tmp/www; echo ok >/tmp/www/index.html; exec httpd -f -h /tmp/www`],
  // Swarm's defaults, with which a bad update stays until somebody acts.
  deploy: { update_config: { order: "stop-first", failure_action: "pause" }, ...deploy },
})

const startOfApp = [
  "echo starting",
  '[ -n "$$DB_HOST" ] || { echo "fatal: DB_HOST is not set" >&2; exit 1; }',
  "cat /run/secrets/signing_key >/dev/null",
].join("\n")

export const app = (start = startOfApp) => ({
  ...program(start, { replicas: 2, restart_policy: { condition: "any" } }),
  environment: { DB_HOST: "db" },
  secrets: ["signing_key"],
})

const placed = (constraint: string, restart_policy: object = { condition: "any" }) => ({
  placement: { constraints: [constraint] },
  restart_policy,
})

const services = {
  web: app(),
  api: app(),
  db: { ...program("", placed("node.role==worker")), volumes: ["data:/data"] },
  proxy: { ...program("", placed("node.labels.tier==edge")), ports: [{ target: 80, published: 8443, mode: "host" }] },
  mailer: program("", placed("node.hostname==manager1", { condition: "on-failure", max_attempts: 2 })),
}

/** What the hosts show. */
export interface Survey {
  /** The services that have all their containers, which keep running and answer. */
  readonly working: ReadonlySet<string>
  /** A disk has the orders, and no database runs without them. */
  readonly hasData: boolean
  readonly hasLeader: boolean
}

/** A site and its database on three managers and two workers. The operator is connected to manager1. */
export class SurveyedShop extends Shop {
  /** The worker that has the database, and the other one. */
  home = ""
  spare = ""

  static async open(seed: string): Promise<SurveyedShop> {
    const shop = new SurveyedShop({ seed, managers: 3, workers: 2, strict: true }, { servesMachines: true })
    await shop.must("node update --label-add tier=edge manager1")
    shop.write("signing_key", "c2lnbmluZw")
    await shop.release({})

    shop.shell("db", `printf '${orders}' >/data/orders`)
    shop.home = listContainers(shop.cluster.world, "shop_db")[0]?.host ?? ""
    shop.spare = shop.home === "worker1" ? "worker2" : "worker1"
    return shop
  }

  /** Deploys the file with these services in place of the usual ones. */
  release(changed: object, ...flags: ReadonlyArray<string>): Promise<string> {
    this.save({ ...services, ...changed }, { volumes: { data: {} }, secrets: { signing_key: { file: "signing_key" } } })
    return this.deploys(0, ...flags)
  }

  /** Runs the arguments of `drydock`, and answers yes to its questions. */
  type(line: string): Promise<Outcome> {
    const end = this.cluster.now + command_ms_max
    this.input = { text: "y\n", isTerminal: true }
    this.parts = {
      stdin: async () => Buffer.from("y\n"),
      sleep: async (ms) => {
        if (this.cluster.now > end) throw new CliError("interrupted")
        this.cluster.run(ms * 10)
      },
    }
    return this.run(...Result.getOrThrow(splitWords(line))).finally(() => {
      this.input = undefined
      this.parts = {}
    })
  }

  async must(line: string): Promise<void> {
    const { code, text } = await this.type(line)
    expect(code, `${line}: ${text}`).toBe(0)
  }

  host(name: string): Host {
    return this.cluster.world.host(name) ?? expect.fail(`there is no host ${name}`)
  }

  /** Takes longer than any crash loop here needs for a round. */
  survey(): Survey {
    const { world } = this.cluster
    const earlier = new Set(listContainers(world).map(({ id }) => id))
    this.cluster.run("15s")

    const working = new Set<string>()
    for (const { Spec } of world.bestStore()?.all("services") ?? []) {
      const serving = listContainers(world, Spec.Name).filter(
        (container) => earlier.has(container.id) && this.#answers(container),
      )
      // Scaling to zero repairs nothing.
      if (serving.length >= (Spec.Mode?.Replicated?.Replicas || 1)) working.add(Spec.Name)
    }
    return { working, hasData: this.#hasData(), hasLeader: world.leader() !== undefined }
  }

  #answers(container: ContainerView): boolean {
    const isReachable =
      container.host === "manager1" || this.cluster.world.network.connected("manager1", container.host)
    return isReachable && this.#output(container, "wget -T 1 -qO- 127.0.0.1") === "ok\n"
  }

  #hasData(): boolean {
    const { world } = this.cluster
    const isOnDisk = world.hosts.some(({ engine }) =>
      engine.volumes().some(({ Name }) => {
        const entry = engine.volumeFiles(Name).entries.get("orders")
        return entry?.type === "file" && entry.data === orders
      }),
    )
    const databases = listContainers(world, "shop_db")
    return isOnDisk && databases.every((container) => this.#output(container, "cat /data/orders") === orders)
  }

  /** Through the host's engine, so that it needs no manager. */
  #output({ host, id }: ContainerView, command: string): string {
    const execId = `survey-${this.cluster.now}`
    this.cluster.apply({
      type: "engine",
      host,
      request: { op: "exec", execId, containerId: id, argv: command.split(" ") },
    })
    const result = this.host(host).engine.execResult(execId)
    this.cluster.run(100)
    return result?.prints.map(({ data }) => data).join("") ?? ""
  }
}
