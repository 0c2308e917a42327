/*
 * Finds the services in which blank variables have a place. The files are converted again with a mark for each variable.
 * Many variables share one conversion, and are split up only if that leaves a doubt.
 */

import type { StackSpecs } from "../../compose/convert.ts"
import type { StandIn } from "../../compose/interpolate/lookup.ts"
import type { ServiceSpec } from "../../core/model/service.ts"

export interface Reconverted extends StackSpecs {
  /** The `build` section of each service that has one, as text. */
  readonly builds?: ReadonlyMap<string, string>
}

/** Converts the files again with a stand-in for their blank variables. Undefined if they are then invalid. */
export type Reconvert = (standIn: StandIn) => Reconverted | undefined

export const markWord = "drydockblank"

/** Values for a variable, each with its mark in the specs. The first that the files accept is used. */
const probes: ReadonlyArray<readonly [value: string, mark: string]> = [
  [markWord, markWord],
  ["54321", "54321"],
  ["127.0.2.231", "127.0.2.231"],
  ["127.0.2.231:", "127.0.2.231"],
  ["54321:", "54321"],
  [`/${markWord}`, `/${markWord}`],
  [`:${markWord}`, `:${markWord}`],
  // A port's protocol leaves no mark, and is found only for a variable that is known to have had a value.
  ["/udp", markWord],
]

/** Converts the files with a mark for one variable. */
export function probe(
  name: string,
  reconvert: Reconvert,
): { readonly marked: Reconverted; readonly mark: string } | undefined {
  for (const [value, mark] of probes) {
    const marked = reconvert((other) => (other === name ? value : undefined))
    if (marked) return { marked, mark }
  }
  return undefined
}

export const halvesOf = <A>(all: ReadonlyArray<A>): ReadonlyArray<ReadonlyArray<A>> => [
  all.slice(0, all.length >> 1),
  all.slice(all.length >> 1),
]

/** The contents of a service's configs, by target. */
export function configsOf({ TaskTemplate }: ServiceSpec, configs: StackSpecs["configs"]): ReadonlyMap<string, string> {
  return new Map(
    (TaskTemplate.ContainerSpec?.Configs ?? []).map(({ ConfigName, File }) => {
      const data = configs.find(({ Name }) => Name === ConfigName)?.Data ?? ""
      return [File?.Name ?? "", Buffer.from(data, "base64").toString()]
    }),
  )
}

/** All that a service gets from the files, as one text. */
function textOfService({ services, configs, builds }: Reconverted, name: string): string {
  const spec = services.find(({ Name }) => Name === name)
  return JSON.stringify([spec, spec && [...configsOf(spec, configs)], builds?.get(name)])
}

/** Each of these blank variables with those of the `services` that depend on it. */
export function usersOf(
  variables: ReadonlyArray<string>,
  services: ReadonlyArray<string>,
  reconvert: Reconvert,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const users = new Map<string, ReadonlyArray<string>>()
  const blank = variables.length > 0 && reconvert(() => undefined)
  if (!blank) return users
  const changedIn = (marked: Reconverted): ReadonlyArray<string> =>
    services.filter((service) => textOfService(marked, service) !== textOfService(blank, service))

  function search(names: ReadonlyArray<string>): void {
    if (names.length <= 1) {
      for (const name of names) {
        const probed = probe(name, reconvert)
        if (probed) users.set(name, changedIn(probed.marked))
      }
      return
    }
    const marks = new Map(names.map((name, index) => [name, `${markWord}${index}x`]))
    const marked = reconvert((name) => marks.get(name))
    const texts = marked && changedIn(marked).map((service) => [service, textOfService(marked, service)] as const)
    if (texts?.length === 0) return

    for (const [name, mark] of marks) {
      const found = (texts ?? []).flatMap(([service, text]) => (text.includes(mark) ? service : []))
      if (found.length > 0) users.set(name, found)
    }
    // A variable leaves no mark in `${A:+text}`, or as the default of another one.
    const rest = names.filter((name) => !users.has(name))
    for (const part of rest.length < names.length ? [rest] : halvesOf(rest)) search(part)
  }
  search(variables)
  return users
}
