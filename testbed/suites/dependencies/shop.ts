import * as Result from "effect/Result"
import { convertStack, loadProject, type StackSpecs, stackOf } from "../../../compose/index.ts"

/**
 * A version of the compose file. `number` and `database` only grow, and the containers have them in their environment.
 */
export interface Release {
  readonly number: number
  readonly database: number
  readonly fails: boolean
  /** Whether the managers refuse the last service of this release. */
  readonly isInvalid: boolean
}

const fileOf = ({ number, database, fails, isInvalid }: Release): string => `
x-quick: &quick { restart_policy: { delay: 1s }, update_config: { monitor: 1s } }
services:
  db:
    image: redis:alpine
    environment: { DATABASE: ${database} }
    healthcheck: { test: [CMD, "true"], interval: 3s }
    deploy: *quick
  migrate:
    image: busybox
    command: [sh, -c, "sleep 3; exit ${fails ? 1 : 0}"]
    environment: { RELEASE: ${number}, DATABASE: ${database} }
    stop_grace_period: 2s
    depends_on: { db: { condition: service_healthy } }
  app:
    image: nginx:alpine
    environment: { RELEASE: ${number} }
    deploy: { <<: *quick, replicas: 2 }
    depends_on:
      db: { condition: service_healthy, restart: true }
      migrate: { condition: service_completed_successfully }
  proxy:
    image: nginx:alpine
    environment: { RELEASE: ${number} }
    deploy: { <<: *quick, mode: global }
    depends_on: [app]
    ports: [${isInvalid ? "80:80/sctp" : ""}]
`

/** The stack "shop", as `stack deploy --compat spec` converts it. */
export function shopSpecs(release: Release): StackSpecs {
  const readFile = () => Result.fail("no such file")
  const files = [{ path: "compose.yaml", text: fileOf(release) }]
  const input = { files, paths: ["/shop/compose.yaml"], directory: "/shop", env: {}, profiles: [], readFile }
  return Result.getOrThrow(
    convertStack(stackOf(Result.getOrThrow(loadProject(input))), { namespace: "shop", readFile }),
  )
}
