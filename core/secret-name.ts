const secretName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|(^|[-_.])p(w|in)\d*$|kennwort|contrase|secret|token|credential|api[-_.]?keys?|(^|[-_.])keys?$|[-_.]pat$|(auth|access|private|signing|encryption|license|account|master|unlock|ssh)[-_.]?keys?|cookie|bearer|authorization|[-_.]auth$|masterauth$|basic[-_.]?auth|jwt|salt$|signature|connection[-_.]?string|dsn$/i

/** Whether what stands under this name is secret, whatever it looks like. `DB_PASSWORD_FILE` says only where it is. */
export const isSecretName = (name: string): boolean => !/[-_](file|path|dir)$/i.test(name) && secretName.test(name)

const settingName =
  /[-_.](ttl|timeout|lifetime|expiry|expiration|expires([-_]in)?|max[-_]?age|seconds|minutes|hours|days|length|domain|host|hostname|port|algorithm|issuer|audience|same[-_]?site)$/i

/** The same for quoted output. `COOKIE_DOMAIN` is a setting of a secret, and an error is of little use without it. */
export const isHiddenName = (name: string): boolean => isSecretName(name) && !settingName.test(name)
