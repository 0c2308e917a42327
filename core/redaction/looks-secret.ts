import { isHiddenName } from "../secret-name.ts"
import { secretsInWords } from "./commands.ts"
import { isHostSetting, isRevision } from "./public-settings.ts"
import { randomPartsOf } from "./random-parts.ts"
import type { Setting } from "./settings.ts"
import { loginsIn } from "./values.ts"

/** Matches the names of settings whose values often look random, and are public. */
const publicName = /(^|_)(tag|image|digest|version|branch|path|dir|home)$/i

/** Whether a variable looks like a secret: by its name, or because its value has a password or a generated key. */
export function looksSecret(setting: Setting): boolean {
  const { name, value } = setting
  if (value === "") return false
  if (isHiddenName(name) || value.includes("PRIVATE KEY-----") || secretsInWords([value]).length > 0) return true
  if (loginsIn(setting).length > 0) return true
  const isPath = /^(\/[\w.@-]+){2,}\/?$/.test(value) && /^\/[a-z]+\//i.test(value)
  if (isPath || publicName.test(name) || isRevision(setting) || isHostSetting(setting)) return false
  return !randomPartsOf(value).next().done
}
