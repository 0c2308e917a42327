import { service } from "../keys/service.ts"
import type { Project } from "../spec/types.ts"

const unsupportedServiceKeys = Object.entries(service.attributes.inner ?? {})
  .flatMap(([name, key]) => (key.attributes.ignored?.compose === "warning" ? name : []))
  .sort()

/** Warnings about the services' keys that `up` ignores. */
export const leftOut = ({ services }: Project): ReadonlyArray<string> =>
  [...services].flatMap(([name, given]) =>
    unsupportedServiceKeys
      .filter((key) => key in given)
      .map((key) => `service ${JSON.stringify(name)}: ${key} is not supported, and ignored`),
  )
