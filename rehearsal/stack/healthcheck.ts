import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf, variableOf } from "../../core/model/container-texts.ts"
import { knownOf } from "./known-images.ts"

/** A health check as a stack file has it. */
export type HealthcheckEntry = Readonly<Record<"test" | "interval" | "timeout" | "start_period", string>>

const quick = { interval: "5s", timeout: "10s", start_period: "1m" }
/** The timing of a check for a server that may spend minutes initializing, migrating or recovering its data. */
const patient = { ...quick, start_period: "10m" }
/** The timing of a check whose command is slow, because it starts its own runtime. */
const slow = { ...patient, interval: "30s", timeout: "30s" }

/**
 * A health check that passes whenever the server responds, however it is configured: a wrong check would kill working
 * containers. Undefined if none is known. `ports` are the container ports to which published ports map. `isLiteral`
 * returns whether the file itself gives a variable's value.
 */
export function healthcheckFor(
  spec: ContainerSpec,
  ports: ReadonlyArray<number>,
  isLiteral: (variable: string) => boolean = () => true,
): HealthcheckEntry | undefined {
  const { check, httpPorts, role, state } = knownOf(spec)
  const timing = /^(mongosh|rabbitmq)/.test(check ?? "") ? slow : role || state === "none" ? quick : patient
  const port = httpPorts?.find((one) => ports.includes(one))
  if (port !== undefined && !/fpm|slim|distroless|cli/.test(spec.Image ?? "")) {
    const url = port === 443 ? "-k https://127.0.0.1/" : `http://127.0.0.1${port === 80 ? "" : `:${port}`}/`
    // curl runs without -f, because a server that returns 401 or 404 does respond.
    return { test: `curl -s -o /dev/null ${url}`, ...timing }
  }
  // With these options a server may listen elsewhere, or need its own name, which a task has only once it is healthy.
  const isUnusual = /(^|\s)-p|port|tls|socket|bind\b|\.conf|sentinel|repl-?set|svr|wsrep|cluster/i.test(commandOf(spec))
  if (check === undefined || (isUnusual && role !== "proxy")) return undefined
  // Database clients would follow these variables, and the service's own name does not resolve until it is healthy.
  const host = spec.Env?.some((pair) => /^(PGHOST(ADDR)?|MYSQL_HOST)=/.test(pair)) ? " -h 127.0.0.1" : ""
  // The check names the real user and database, because with wrong ones the server logs an error at every check.
  const setting = (name: string, otherwise: string): string => {
    if (variableOf(spec, `${name}_FILE`) !== undefined) return `"$$(cat $$${name}_FILE)"`
    const value = variableOf(spec, name) ?? otherwise
    return isLiteral(name) && (value === otherwise || /^[\w-]+$/.test(value)) ? value : `"$\${${name}:-postgres}"`
  }
  const user = setting("POSTGRES_USER", "postgres")
  const login = `-U ${user} -d ${setting("POSTGRES_DB", user)}`
  return { test: check.replace(" HOST", host).replace("LOGIN", () => login), ...timing }
}
