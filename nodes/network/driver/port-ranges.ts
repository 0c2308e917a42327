import type { IngressRoute, IngressTarget } from "../ingress/routes.ts"

/*
 * A rule for each of thousands of ports takes `nft` seconds to write, and each new connection would pass them all. So a
 * large group of ports with the same targets shares its rules. Those are in a table of their own, which a change of an
 * ordinary service leaves alone.
 */

export const rangesTable = "drydock-ranges"

/** The elements of an nftables set with these ports: "80, 5000-5999". */
export function portSet(ports: ReadonlyArray<number>): string {
  const runs: Array<{ readonly first: number; last: number }> = []
  for (const port of Uint16Array.from(ports).sort()) {
    const run = runs.at(-1)
    if (run && port <= run.last + 1) run.last = port
    else runs.push({ first: port, last: port })
  }
  return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(", ")
}

/**
 * Collects the sets and maps of `rangesTable`. They are named, because `nft` can then list the table without their
 * elements.
 */
export class PortSets {
  readonly declarations: Array<string> = []

  /** Declares a set with the published ports of these routes, and returns its name. */
  published(routes: ReadonlyArray<IngressRoute>): string {
    const elements = portSet(routes.map(({ publishedPort }) => publishedPort))
    return this.#declare("set", "inet_service; flags interval", elements)
  }

  /** The end of a `dnat` statement that maps each published port of these routes to its own port of a target. */
  translation(routes: ReadonlyArray<IngressRoute>, port: IngressTarget["port"]): string {
    if (routes.every(({ publishedPort, shift = 0 }) => port + shift === publishedPort)) return ""
    const pairs = routes.map(({ publishedPort, shift = 0 }) => `${publishedPort} : ${port + shift}`)
    return ` : th dport map ${this.#declare("map", "inet_service : inet_service", pairs.join(", "))}`
  }

  #declare(kind: "set" | "map", type: string, elements: string): string {
    const name = `ports${this.declarations.length}`
    this.declarations.push(`${kind} ${name} { type ${type}; elements = { ${elements} }; }`)
    return `@${name}`
  }
}
