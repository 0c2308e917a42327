import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import type { Reader } from "../../core/store/reader.ts"

/** The names of these services, and of all that they depend on, directly or not. */
export function withAllDependencies(reader: Reader, services: Iterable<string>): ReadonlySet<string> {
  const names = new Set(services)
  for (const name of names)
    for (const { Spec } of reader.find("services", "name", name))
      for (const { Service } of dependenciesOf(Spec)) names.add(Service)
  return names
}
