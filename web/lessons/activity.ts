import type { SimulatedContainer } from "../../sim/docker/engine/containers/container.ts"
import type { FileSystem } from "../../sim/docker/files/file-system.ts"
import type { AppRequest, AppResponse } from "../../sim/docker/http/request.ts"
import type { Host } from "../../sim/world/host.ts"
import type { Observer } from "../simulation/page-cluster.ts"

/** A request to a host's API, and the status of its response. */
export interface ApiCall {
  readonly host: string
  /** The method, the path without a version, and the query: "GET /nodes". */
  readonly line: string
  readonly status: number
}

/** A container that was started. Its files can be read also after it is removed. */
export interface Started {
  readonly host: Host
  readonly container: SimulatedContainer
  readonly files: FileSystem
}

/** A request to a published port that has succeeded. */
export interface Served {
  readonly port: number
  readonly request: AppRequest
  readonly body: string
}

/** A loop of requests must not fill the memory. */
const kept_max = 1_000

function keep<A>(list: Array<A>, one: A): void {
  if (list.push(one) > kept_max) list.shift()
}

/** What the cluster did for the learner in one step, and what its state no longer shows. */
export class Activity implements Observer {
  readonly calls: Array<ApiCall> = []
  readonly started: Array<Started> = []
  readonly served: Array<Served> = []

  onRequest(host: Host, { method, url }: Request): (response: Response) => void {
    const { pathname, search } = new URL(url)
    const line = `${method} ${pathname.replace(/^\/v[\d.]+(?=\/)/, "")}${search}`
    const name = /^POST \/containers\/([^/]+)\/start/.exec(line)?.[1]
    const container = name && host.engine.containers().find(({ Id, Name }) => Id === name || Name === name)
    if (container) keep(this.started, { host, container, files: host.engine.files(container) })
    return ({ status }) => keep(this.calls, { host: host.name, line, status })
  }

  onVisit(port: number, request: AppRequest, { status, body }: AppResponse): void {
    if (status < 300) keep(this.served, { port, request, body })
  }
}
