import { envOf, type SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"

export interface Violation {
  readonly checker:
    | "conditions hold"
    | "one migration at a time"
    | "one migration for each release"
    | "a refused release never runs"
  readonly what: string
}

const serviceOf = ({ Request }: SimulatedContainer): string => Request.labels["com.docker.swarm.service.name"] ?? ""

const numberIn = (container: SimulatedContainer, variable: string): number => Number(envOf(container).get(variable))

/** Checks what the engines really run, whatever the managers believe or can see. */
export class StartOrder {
  /** The IDs of the containers that have started. */
  readonly #started = new Set<string>()
  /** The releases to which the started containers belong. */
  readonly #releases = new Set<number>()
  readonly #migrated = new Set<number>()
  /** The newest version of the database that has been healthy. */
  #database = 0
  #application = 0
  migrations = 0
  /** Whether there has been a rollback, after which the application's latest version may be that of any release. */
  wasRolledBack = false

  /**
   * Checks the containers that have started since the last call. Call it more often than a container can start and be
   * removed.
   */
  check(hosts: ReadonlyArray<Host>): Violation | undefined {
    const containers = hosts.flatMap((host) => (host.running ? host.engine.containers() : []))
    const begun = containers.filter(({ State }) => State.Status !== "created")
    const fresh = begun.filter(({ Id }) => !this.#started.has(Id))
    for (const container of fresh) {
      this.#started.add(container.Id)
      this.#releases.add(numberIn(container, "RELEASE"))
      const violation = this.#checkStart(container)
      if (violation) return violation
    }
    for (const container of begun) this.#note(container)
    const migrating = begun.filter((one) => serviceOf(one) === "shop_migrate" && one.State.Status === "running")
    if (migrating.length <= 1) return undefined
    return { checker: "one migration at a time", what: `${migrating.map(({ Name }) => Name).join(" and ")} run` }
  }

  checkRefusals(wasRefused: (release: number) => boolean): Violation | undefined {
    const release = [...this.#releases].find(wasRefused)
    if (release === undefined) return undefined
    return { checker: "a refused release never runs", what: `release ${release} was refused, and has a container` }
  }

  #note(container: SimulatedContainer): void {
    const { Status, ExitCode, Health } = container.State
    const service = serviceOf(container)
    if (service === "shop_db" && Health === "healthy")
      this.#database = Math.max(this.#database, numberIn(container, "DATABASE"))
    if (service === "shop_migrate" && Status === "exited" && ExitCode === 0)
      this.#migrated.add(numberIn(container, "RELEASE"))
  }

  /**
   * Checks that a container's dependency was ready before it started. A dependency can be ahead of its dependant, so a
   * later release counts too.
   */
  #checkStart(container: SimulatedContainer): Violation | undefined {
    const release = numberIn(container, "RELEASE")
    const early = (what: string): Violation => ({
      checker: "conditions hold",
      what: `${container.Name} of release ${release} started before ${what}`,
    })
    switch (serviceOf(container)) {
      case "shop_migrate":
        this.migrations++
        if (this.#migrated.has(release))
          return { checker: "one migration for each release", what: `release ${release} is migrated again` }
        return this.#database < numberIn(container, "DATABASE") ? early("its database was healthy") : undefined
      case "shop_app":
        this.#application = Math.max(this.#application, release)
        return Math.max(...this.#migrated) < release ? early("its migration had completed") : undefined
      case "shop_proxy":
        return this.#application < (this.wasRolledBack ? 1 : release) ? early("the application") : undefined
      default:
        return undefined
    }
  }
}
