import { file } from "../../../core/files/entry.ts"
import { pack } from "../../../core/tar/tar.ts"
import { readCreateBody } from "../../../sim/docker/api/create-body.ts"
import type { EngineRequest } from "../../../sim/docker/engine/engine-request.ts"
import { Bench } from "./bench.ts"

/** An engine whose containers are made as `docker run` makes them. Their IDs are their names. */
export class ByHand extends Bench {
  #execs = 0

  send(request: EngineRequest): void {
    this.input({ type: "request", request })
  }

  pass(duration_ms: number): void {
    this.until(() => undefined, duration_ms)
  }

  /** `body`: of POST /containers/create. `files`: executable, by path. */
  up(name: string, Image: string, body: object = {}, files: Readonly<Record<string, string>> = {}): this {
    const archive = pack(Object.entries(files).map(([path, text]) => [path.slice(1), file(text, { mode: 0o755 })]))
    this.send({ op: "pull", image: Image })
    this.send({ op: "create", containerId: name, ...readCreateBody(name, { Image, ...body }, []) })
    this.send({ op: "extract", containerId: name, path: "/", archive: archive.toString("base64") })
    this.send({ op: "start", containerId: name })
    this.pass(3_000)
    return this
  }

  /** What a script writes to both streams. */
  sh(containerId: string, script: string): string {
    const execId = `exec${++this.#execs}`
    this.send({ op: "exec", execId, containerId, argv: ["sh", "-c", script] })
    this.until(() => this.engine.execResult(execId)?.exitCode, 300_000)
    return (
      this.engine
        .execResult(execId)
        ?.prints.map(({ data }) => data)
        .join("") ?? `not running: ${this.log(containerId)}`
    )
  }

  log(name: string): string {
    return this.engine
      .logs(name, {})
      .map(({ data }) => data)
      .join("")
  }

  state(name: string) {
    return this.engine.container(name)?.State
  }
}
