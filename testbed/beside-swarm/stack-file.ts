// The compose file of a scenario. Its containers are busybox, and their labels say which release they run.
import type { Release, Scenario, Service, ServiceName } from "./scenario.ts"

export const stackName = "shop"
export const missingRepository = "acme/missing"

export interface Version {
  readonly number: number
  readonly release: Release
}

export type Versions = Readonly<Record<ServiceName, Version>>

export function stackFile({ services: { web, db } }: Scenario, versions: Versions): string {
  const services = {
    web: serviceKeys(web, versions.web),
    ...(db && { db: { ...serviceKeys(db, versions.db), volumes: ["data:/data"] } }),
  }
  return JSON.stringify({ services, ...(db && { volumes: { data: {} } }) })
}

function serviceKeys(service: Service, { number, release }: Version): object {
  const { replicas, needs, order, parallelism, delay_s, onFailure } = service
  const mode = replicas === "global" || release === "refused" ? { mode: "global" } : { replicas }
  return {
    image: release === "missing image" ? `${missingRepository}:${number}` : "busybox:1.36",
    command: ["sh", "-c", script(service, release)],
    labels: { version: String(number), release },
    stop_grace_period: "6s",
    healthcheck: healthCheck(service, release),
    deploy: {
      ...mode,
      placement: { constraints: needs === "nothing" ? [] : [`node.labels.${needs}==true`] },
      update_config: { order, parallelism, delay: `${delay_s}s`, failure_action: onFailure, monitor: "6s" },
    },
  }
}

function script({ stopsSlowly, crashesAfter_s = 1 }: Service, release: Release): string {
  if (release === "crashing") return `sleep ${crashesAfter_s}; exit 1`
  return `trap '${stopsSlowly ? "" : "exit 0"}' TERM; sleep 100000 & wait`
}

function healthCheck({ hasHealthCheck }: Service, release: Release): object | undefined {
  if (release === "unhealthy") return { test: ["CMD", "false"], interval: "1s", retries: 2 }
  // It runs only once, because checks take most of a real engine's time.
  const once = { interval: "1h", start_period: "1m", start_interval: "2s" }
  return hasHealthCheck ? { test: ["CMD", "true"], ...once } : undefined
}
