import { always, bytes, pointer, printed, since, struct, type TypeOf, text, texts } from "../go/json/types.ts"
import { Driver, meta } from "./common.ts"

/** The type of the driver that expands a secret or config which is a template. */
const templating = (kind: string) =>
  since(
    "1.37",
    pointer(Driver),
    (level) => `${kind} templating is not supported on the specified API version: ${level}`,
  )

/** The spec of a secret. `Data` is base64. */
export const SecretSpec = struct("swarm.SecretSpec", {
  Name: always(text),
  Labels: printed(texts),
  Data: bytes,
  Driver: pointer(Driver),
  Templating: templating("secret"),
})
export interface SecretSpec extends TypeOf<typeof SecretSpec> {}

export const Secret = struct("swarm.Secret", { ...meta, Spec: always(SecretSpec) })
export interface Secret extends TypeOf<typeof Secret> {}

/** The spec of a config. `Data` is base64. */
export const ConfigSpec = struct("swarm.ConfigSpec", {
  Name: always(text),
  Labels: printed(texts),
  Data: bytes,
  Templating: templating("config"),
})
export interface ConfigSpec extends TypeOf<typeof ConfigSpec> {}

export const Config = struct("swarm.Config", { ...meta, Spec: always(ConfigSpec) })
export interface Config extends TypeOf<typeof Config> {}
