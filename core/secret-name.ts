const secretName =
  /pass(wd|word|wort|phrase|code)|passe?$|pwd$|(^|[-_.])p(w|in)\d*$|kennwort|contrase|secret|token|credential|api[-_.]?keys?|(^|[-_.])keys?$|(access|private|signing|encryption|license|account|master|unlock|ssh)[-_.]?keys?|cookie|bearer|authorization|[-_.]auth$|basic[-_.]?auth|jwt|salt$|signature|connection[-_.]?string|dsn$/i

/** Whether what stands under this name is secret, whatever it looks like. `DB_PASSWORD_FILE` says only where it is. */
export const isSecretName = (name: string): boolean => !/[-_](file|path|dir)$/i.test(name) && secretName.test(name)

/** Matches the password in `postgres://user:password@host`. */
export const urlPassword = /(?<=:\/\/[^\s/:@]{0,200}:)[^\s/]{1,500}(?=@)/g

const setting = /(?<![\w.-])([\w.-]{1,100})=([^\s"'\\,&]+)/g

/** Hides what a text itself shows to be secret: passwords in URLs, and values as in `--password=value`. */
export const maskSecrets = (text: string): string =>
  text
    .replace(urlPassword, "***")
    .replace(setting, (whole, name: string) => (isSecretName(name) ? `${name}=***` : whole))
