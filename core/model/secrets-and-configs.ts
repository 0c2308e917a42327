import { always, bytes, pointer, printed, since, struct, type TypeOf, text, texts } from "../go/json/types.ts"
import { Driver, meta } from "./common.ts"

/** The driver that fills in the template that a secret or config is. */
const templating = (kind: string) =>
  since(
    "1.37",
    pointer(Driver),
    (level) => `${kind} templating is not supported on the specified API version: ${level}`,
  )

/** Data is base 64. */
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

/** Data is base 64. */
export const ConfigSpec = struct("swarm.ConfigSpec", {
  Name: always(text),
  Labels: printed(texts),
  Data: bytes,
  Templating: templating("config"),
})
export interface ConfigSpec extends TypeOf<typeof ConfigSpec> {}

export const Config = struct("swarm.Config", { ...meta, Spec: always(ConfigSpec) })
export interface Config extends TypeOf<typeof Config> {}
