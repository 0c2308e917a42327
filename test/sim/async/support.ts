import { onTestFinished } from "vitest"
import { AsyncCluster, type AsyncClusterOptions } from "../../../sim/async/index.ts"

/** One manager and one worker, closed when the test ends. */
export function smallCluster(options: Partial<AsyncClusterOptions> = {}): AsyncCluster {
  const cluster = new AsyncCluster({ seed: 1, managers: 1, workers: 1, ...options })
  onTestFinished(() => cluster.close())
  return cluster
}

export const httpUrl = (cluster: AsyncCluster, host: string): string => cluster.url(host).replace("tcp", "http")

export const post = (url: string, body: object = {}): Promise<Response> =>
  fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) })

export const web = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx:1.27" } } }
