import type { ContainerPath } from "../../core/go/path.ts"
import type { Extensions } from "../decoder.ts"
import type { dependency, mount, port, reference } from "../keys/attachments.ts"
import type { build, hook } from "../keys/build.ts"
import type { deploy, device, limits, reservations, ulimits } from "../keys/deploy.ts"
import type { fileObject, model, network, volume } from "../keys/file.ts"
import type { InProject } from "../keys/key.ts"
import type { preStartHook, service } from "../keys/service.ts"

/*
 * A project by the Compose Specification, loaded: every short syntax written out, every path absolute, every variable resolved. Keys are
 * the file's own; what they hold is what the tables in keys/ make.
 */

export interface Service extends InProject<typeof service> {}
export interface Build extends InProject<typeof build> {}
export interface Hook extends InProject<typeof hook> {}
export interface Step extends InProject<typeof preStartHook> {}
export interface Dependency extends InProject<typeof dependency> {}
export interface Mount extends InProject<typeof mount> {
  readonly target?: ContainerPath
}
export interface Port extends InProject<typeof port> {}
export interface Reference extends InProject<typeof reference> {}
export interface Deploy extends InProject<typeof deploy> {}
export interface Device extends InProject<typeof device> {}
export interface Resource extends InProject<typeof limits>, InProject<typeof reservations> {}
export interface Network extends InProject<typeof network> {}
export interface Volume extends InProject<typeof volume> {}
export interface FileObject extends InProject<typeof fileObject> {}
export interface Model extends InProject<typeof model> {}
export type Ulimits = InProject<typeof ulimits>

export interface Project {
  readonly name: string
  readonly services: ReadonlyMap<string, Service>
  readonly networks: ReadonlyMap<string, Network>
  readonly volumes: ReadonlyMap<string, Volume>
  readonly secrets: ReadonlyMap<string, FileObject>
  readonly configs: ReadonlyMap<string, FileObject>
  readonly models: ReadonlyMap<string, Model>
  readonly extensions: Extensions
}
