import type { LoadedStack } from "../../compose/index.ts"
import type { InputTarget } from "../ports/connect.ts"

type Services = Iterable<
  readonly [string, { readonly links?: ReadonlyArray<string>; readonly container_name?: string }]
>

/** The DNS names that only docker compose gives a service: its `container_name`, and its aliases in others' `links`. */
export function composeNamesOf(services: Services, name: string): ReadonlyArray<string> {
  return [...services].flatMap(([own, { container_name, links = [] }]) => [
    ...(own === name && container_name ? [container_name] : []),
    ...links.map((link) => link.split(":")).flatMap(([target, alias]) => (target === name && alias) || []),
  ])
}

/** Tells a cluster which of a stack's names with a dot it must not take for outside domains. */
export function noteIgnoredNames(cluster: Pick<InputTarget, "apply">, { config }: LoadedStack): void {
  const names = [...config.services.keys()]
    .flatMap((name) => composeNamesOf(config.services, name))
    .filter((name) => name.includes("."))
  if (names.length > 0) cluster.apply({ type: "ignored-names", names })
}
