import { envOf, type SimulatedContainer } from "../../../../../../sim/docker/engine/containers/container.ts"
import { onWorker, Shop } from "../../../../../support/shop.ts"

export const kinds = ["good", "crashing", "late-crashing", "unplaceable", "failing migration", "failing check"] as const

export interface Version {
  readonly kind?: (typeof kinds)[number]
  /** The service that has the fault. */
  readonly faulty?: "web" | "worker"
  /** Its migration accepts a newer schema. Otherwise it refuses one, as Alembic does. */
  readonly isLenient?: boolean
  /** A second fault: while this version of web runs, a service that no release changes crashes. */
  readonly harmsBystander?: boolean
  readonly migration_s?: number
  readonly failure_action?: "rollback" | "pause"
  readonly check?: "none" | "script" | "watching"
}

const base = { image: "busybox", stop_signal: "SIGKILL" }
const lives_s: Readonly<Record<string, number>> = { crashing: 1, "late-crashing": 40 }

export function servicesOf(
  V: number,
  {
    kind = "good",
    faulty = "web",
    migration_s = 0,
    failure_action,
    isLenient,
    harmsBystander,
    check = "none",
  }: Version = {},
) {
  const app = (name: string, start: string) => ({
    ...base,
    environment: { V },
    restart: "always",
    command: ["sh", "-c", `${start}; sleep ${(name === faulty && lives_s[kind]) || 99999}; exit 1`],
    deploy: {
      ...(name === faulty && kind === "unplaceable" ? { resources: { reservations: { memory: "900G" } } } : {}),
      ...onWorker,
      update_config: { failure_action },
    },
  })
  const migration = [
    isLenient ? "" : `[ "$$(cat /db/schema || echo 0)" -le ${V} ] || exit 1`,
    `echo begin ${V} >>/db/log; sleep ${migration_s}; echo end ${V} >>/db/log`,
    kind === "failing migration" ? "echo table is locked; exit 1" : `echo ${V} >/db/schema`,
  ]
  const data = { ...base, volumes: ["./db:/db"], deploy: onWorker }
  const page = kind === "failing check" ? "lost.html" : "index.html"
  const request = "wget -T 1 -qO- web"
  const checks = {
    script: { command: request },
    watching: { command: "sleep 99999", healthcheck: { test: request, interval: "2s" } },
  }
  const asCheck = { labels: { "drydock.check": "true" }, update_config: { failure_action } }
  return {
    ...(check !== "none" && { check: { ...base, ...checks[check], deploy: asCheck } }),
    db: { ...data, command: "sleep 99999" },
    migrate: { ...data, command: ["sh", "-c", migration.join("\n")] },
    web: {
      ...app("web", `echo ${V} >/tmp/${page}; ${harmsBystander ? "touch /tmp/poison; " : ""}httpd -h /tmp`),
      depends_on: { migrate: { condition: "service_completed_successfully" } },
    },
    worker: app("worker", "true"),
  }
}

/** Crashes while web has the second fault. */
export const bystander = {
  ...base,
  restart: "always",
  command: ["sh", "-c", "until wget -T 1 -qO- web/poison 2>/dev/null; do sleep 2; done; exit 1"],
  deploy: onWorker,
}

/** A shop whose containers and answers show which version runs. */
export class VersionedShop extends Shop {
  push(V: number, version?: Version, exitCode = 0, ...flags: ReadonlyArray<string>): Promise<string> {
    this.save(servicesOf(V, version))
    return this.deploys(exitCode, ...flags)
  }

  running(service: string): ReadonlyArray<SimulatedContainer> {
    return this.started(service).filter(({ State }) => State.Status === "running")
  }

  /** Those of web and worker, each once. 0 stands for a service without a container. */
  versions(): ReadonlyArray<number> {
    const versions = ["web", "worker"].flatMap((service) => {
      const containers = this.running(service)
      return containers.length === 0 ? 0 : containers.map((container) => Number(envOf(container).get("V")))
    })
    return [...new Set(versions)]
  }

  answer(): number {
    return Number(this.shell("db", "wget -T 1 -qO- web"))
  }

  migrations(): string {
    return this.shell("db", "cat /db/log").replaceAll("\n", ", ")
  }
}
