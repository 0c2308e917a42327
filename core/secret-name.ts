const secretName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|(^|[-_.])p(w|in)\d*$|kennwort|contrase|secret|token|credential|api[-_.]?keys?|(^|[-_.])keys?$|(access|private|signing|encryption|license|account|master|unlock|ssh)[-_.]?keys?|cookie|bearer|authorization|[-_.]auth$|basic[-_.]?auth|jwt|salt$|signature|connection[-_.]?string|dsn$/i

/** Whether what stands under this name is secret, whatever it looks like. `DB_PASSWORD_FILE` says only where it is. */
export const isSecretName = (name: string): boolean => !/[-_](file|path|dir)$/i.test(name) && secretName.test(name)
