import type { Extensions } from "./decoder.ts"
import type { mount, reference } from "./keys/attachments.ts"
import type { fileObject, network, volume } from "./keys/file.ts"
import type { InStack } from "./keys/key.ts"
import type { healthcheck, service } from "./keys/service.ts"

/*
 * A loaded stack, as `docker stack config` prints it: keys are those of the compose file, everything in its long form.
 * What is empty or zero is absent, except where absence and zero mean different things. Names chosen by the user are in
 * Maps (a key may be anything, and its order is decided when printed); the format's own keys are properties.
 */

export interface ServiceConfig extends InStack<typeof service> {}
export interface FileReference extends InStack<typeof reference> {}
export interface HealthcheckConfig extends InStack<typeof healthcheck> {}
export interface ServiceVolume extends InStack<typeof mount> {}
export interface NetworkConfig extends InStack<typeof network> {}
export interface VolumeConfig extends InStack<typeof volume> {}
export interface FileObjectConfig extends InStack<typeof fileObject> {}

export interface StackConfig {
  readonly version: string
  readonly services: ReadonlyMap<string, ServiceConfig>
  readonly networks: ReadonlyMap<string, NetworkConfig>
  readonly volumes: ReadonlyMap<string, VolumeConfig>
  readonly secrets: ReadonlyMap<string, FileObjectConfig>
  readonly configs: ReadonlyMap<string, FileObjectConfig>
  readonly extensions: Extensions
}
