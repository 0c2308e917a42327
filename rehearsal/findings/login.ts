// Compares what a client sends to a database with what the database's image sets up at its first start.
import { commandOf, variableOf } from "../../core/model/container-texts.ts"
import { settingsOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { usedBy } from "./links.ts"
import { fault, type Subject, type Symptom, them, type Words } from "./rule.ts"

/**
 * Whether values can be compared. False if one is a placeholder, a path to a secret, or text that a program may
 * interpret.
 */
const areLiteral = (...values: ReadonlyArray<string | undefined>): boolean =>
  !values.some((value) => value === "" || /unset-|^\/run\/|["'$]/.test(value ?? ""))

/** Whether a database's variables alone decide which users and databases it creates. */
function isSetUpByVariables({ container, source }: ServiceProfile): boolean {
  const { Mounts = [], Configs = [], Secrets = [] } = container
  const isScripted = Configs.length + Secrets.length > 0 || Mounts.some(({ Target }) => Target?.includes("initdb"))
  return !isScripted && !source.hasUnknownEnv && !/_(USER|DB|DATABASE)_FILE=/.test(settingsOf(container))
}

const createsAccounts = ({ container }: ServiceProfile): boolean =>
  /\bcreate ?(user|role|database|db)\b/i.test(commandOf(container))

export function* loginFaults(subject: Subject): Iterable<Symptom<Words>> {
  for (const { login, database, target, key, where, beside } of usedBy(subject)) {
    if (target?.known.login === undefined) continue
    const { name, known, container } = target
    // MariaDB prefers its MARIADB_ variables to the MYSQL_ ones.
    const variable = (end = ""): string =>
      variableOf(container, `MARIADB_${end}`) === undefined ? `${known.login}_${end}` : `MARIADB_${end}`
    const setting = (end = ""): string | undefined => variableOf(container, variable(end))
    const user = setting("USER") ?? known.superuser
    const password = setting(login?.user === "root" ? "ROOT_PASSWORD" : "PASSWORD")
    const isKnownUser = login?.user === user || login?.user === known.superuser
    const isCompared = login?.user === user || login?.user === "root"
    if (login && isCompared && password && password !== login.password && areLiteral(password, login.password))
      yield fault(
        key,
        `${them} cannot log in to ${name}: the two are given different passwords for one user`,
        `compare the password for ${where} with that of ${name}`,
      )
    if (!isSetUpByVariables(target) || subject.stack.some(createsAccounts)) continue
    if (login && !isKnownUser && areLiteral(user, login.user))
      yield fault(
        key,
        `${them} cannot log in to ${name}, which does not create the user in ${beside?.user ?? where}`,
        `compare it with ${variable("USER")}`,
        {
          condition: "unless you have created that user yourself",
        },
      )
    // PostgreSQL names its database after its user by default.
    const created = setting(known.database) ?? (known.login === "POSTGRES" ? user : undefined)
    if (database && ![created, known.login?.toLowerCase()].includes(database) && areLiteral(created, database))
      yield fault(
        key,
        `${name} does not create the database in ${beside?.database ?? where} of ${them}`,
        `compare it with ${variable(known.database)}`,
        {
          condition: "unless the application or you create it",
        },
      )
  }
}
