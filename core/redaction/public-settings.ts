// Settings that scripts read, and that would be hidden only for their looks, or for being equal to a weak password.
import { isSecretName } from "../secret-name.ts"
import { randomPartsOf } from "./random-parts.ts"
import type { Setting } from "./settings.ts"

const revisionName =
  /(^|_)((git)?(sha(1|256)?|commit)|release|rev(ision)?|version|(git|vcs)_(hash|ref))(_(hash|id|ref|short|long|full))?$/i

/** Puts `_` between the words of a name. */
const snakeCased = (name: string): string => name.replace(/[.-]|(?<=[a-z])(?=[A-Z])/g, "_")

/** Whether a name or any of its words suggests a secret. `ADMIN_PASS_SHA` does: it is the hash of a password. */
const mentionsSecret = (name: string): boolean =>
  isSecretName(name) ||
  snakeCased(name)
    .split("_")
    .some((word) => isSecretName(`_${word}`))

/** Whether a setting is a hash under a name such as `GIT_SHA` or `org.opencontainers.image.revision`. */
export const isRevision = ({ name, value }: Setting): boolean =>
  revisionName.test(snakeCased(name)) && /^(sha256:)?[\da-f]{7,64}$/i.test(value) && !mentionsSecret(name)

/**
 * Whether a setting is a plain host name under `*_HOST`. One random word, or random text with capitals, is more likely
 * a key.
 */
export function isHostSetting({ name, value }: Setting): boolean {
  if (!/_HOST$/i.test(name) || mentionsSecret(name) || !/^[\w-]{1,63}(\.[\w-]{1,63})*\.?$/.test(value)) return false
  return (value.includes(".") && !/[A-Z]/.test(value)) || [...randomPartsOf(value)].length === 0
}
