import { descope, type LoadedStack, type StackSpecs, variablesOf } from "../../../compose/index.ts"

/**
 * The images in whose names variables of the environment have a part, by name. What a file gives a default for is its own as long as nobody sets the variable.
 */
export function namedByEnvironment(
  { services, namespace }: StackSpecs,
  documents: LoadedStack["documents"],
  env: Readonly<Record<string, string>>,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const written = new Map(
    documents.flatMap(({ root }) => {
      const all = root.fields.get("services")?.node
      return all?.kind === "mapping" ? [...all.fields] : []
    }),
  )
  return new Map(
    services.flatMap(({ Name, TaskTemplate: { ContainerSpec } }) => {
      const service = written.get(descope(namespace, Name))?.node
      const image = service?.kind === "mapping" ? service.fields.get("image")?.node : undefined
      const names = image ? [...variablesOf(image).keys()].filter((name) => Object.hasOwn(env, name)) : []
      return names.length === 0 || ContainerSpec?.Image === undefined ? [] : [[ContainerSpec.Image, names]]
    }),
  )
}
