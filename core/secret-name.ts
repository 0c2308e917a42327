const secretName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|_(pass|pwd)_|(^|[-_.])p(w|in)\d*$|kennwort|contrase|secret|token|credential|api[-_.]?keys?|(^|[-_.])keys?$|[-_.]pat$|(auth|access|private|signing|encryption|license|account|master|unlock|ssh)[-_.]?keys?|cookie|bearer|authorization|[-_.]auth$|auth[-_.]config$|masterauth$|basic[-_.]?auth|jwt|salt$|signature|connection[-_.]?string|dsn$/i

/**
 * Whether a value with this name is secret, whatever it looks like. `DB_PASSWORD_FILE` is not: it only says where the
 * secret is.
 */
export const isSecretName = (name: string): boolean => !/[-_](file|path|dir)$/i.test(name) && secretName.test(name)

const settingName =
  /[-_.](ttl|timeout|lifetime|expiry|expiration|expires([-_]in)?|max[-_]?age|seconds|minutes|hours|days|length|domain|host|hostname|port|algorithm|issuer|audience|same[-_]?site)$|^credentialspec$/i

/** Matches a node's label, as a constraint or a report names it. */
const nodeLabel = /^(node\.|engine\.)?labels\./

/**
 * Whether a value with this name is hidden in quoted output. A secret's settings, such as `COOKIE_DOMAIN`, are not,
 * because an error is of little use without them.
 */
export const isHiddenName = (name: string): boolean =>
  isSecretName(name) && !settingName.test(name) && !nodeLabel.test(name)
