import { applets } from "../../sim/docker/files/image-files.ts"

/** The placeholder for something that was left out. */
export const removed = "REMOVED"

/** Words of commands that affect a container's behaviour, and reveal nothing private. */
const known = new Set([
  ...applets,
  ..."if then else elif fi for in do done while until case esac exit return true false set export exec trap local break continue eval".split(
    " ",
  ),
  ..."bash dash zsh node npm npx yarn pnpm bun deno python python3 pip ruby bundle rails rake java php perl go dotnet".split(
    " ",
  ),
  ..."gunicorn uvicorn celery flask gosu su-exec tini dumb-init curl openssl jq pg_isready psql mysqladmin mysql mariadb-admin".split(
    " ",
  ),
  ..."postgres mysqld mariadbd mongod mongosh mongo redis-server redis-cli valkey-server valkey-cli rabbitmq-server".split(
    " ",
  ),
  ..."rabbitmq-diagnostics nginx httpd httpd-foreground apache2-foreground traefik caddy haproxy prometheus influxd memcached".split(
    " ",
  ),
  ..."registry healthcheck ping pong get head post status ready live health check start run serve server web worker app main".split(
    " ",
  ),
  ..."daemon off on yes no ok localhost utf-8 info debug warn error production development cmd cmd-shell none".split(
    " ",
  ),
])

const isNumber = (word: string): boolean => /^[-+]?\d{1,5}(\.\d{1,3})?([a-z]{1,2}|%)?$/i.test(word)
const isAddress = (word: string): boolean => /^(\d{1,3}\.){3}\d{1,3}(\/\d{1,2})?$/.test(word)
const isFlag = (word: string): boolean => /^(-[a-z0-9]|--[a-z]+([-.][a-z]+)*)$/i.test(word)
const isVariable = (word: string): boolean => /^\$(\w+|\{\w+|[?$!#@*])$/.test(word)
/**
 * Whether a word looks like a path. Keys and tokens may have slashes too, but they rarely go far without capitals or
 * digits.
 */
const isPath = (word: string): boolean =>
  /^\.{0,2}\//.test(word) &&
  word.split("/").every((name) => name.length <= 40 && /^[a-z._-]*(\d{1,2}[a-z._-]*){0,2}$/.test(name))
const isFile = (word: string): boolean =>
  /^[a-z][a-z_-]{0,30}\.([cm]?[jt]s|py|rb|sh|jar|conf|cfg|ini|ya?ml|json|toml|php|pl|html|txt|log)$/.test(word)
const isProgram = (word: string): boolean => isPath(word) || isFile(word) || /^[a-z][a-z_.-]{0,30}\d{0,2}$/.test(word)

/**
 * Matches the words whose following value is hidden even if it looks harmless: `--token 1234`, `PASS=redis`, `-u
 * ann:pw`.
 */
const confiding = /pass|pwd|pw$|secret|token|key|pin$|auth|cred|user|salt|login|^-[apuw]$/i

const isShell = (word = ""): boolean => /(^|\/)(ba|da|a|z|k)?sh$/.test(word)

/**
 * Keeps only those parts of a command that are known not to be secret: programs, options, numbers, paths, addresses,
 * names of variables, `known` words, and the names in `hosts`. Everything else becomes REMOVED, because nobody can tell
 * a password from a word.
 */
export function plainWords(words: ReadonlyArray<string>, hosts: ReadonlySet<string>): ReadonlyArray<string> {
  const first = /^(CMD|CMD-SHELL)$/.test(words[0] ?? "") ? 1 : 0
  return words.map((word, i) => {
    const isScript = words[i - 1] === "CMD-SHELL" || (/^-\w*c$/.test(words[i - 1] ?? "") && isShell(words[i - 2]))
    if (/^-[^=]*$/.test(words[i - 1] ?? "") && confiding.test(words[i - 1] ?? "")) return removed
    if (i === first && !isScript && isProgram(word)) return word
    return plainText(word, hosts, isScript)
  })
}

/** Matches a URL, a variable, or a part of a text between blanks, quotes and signs. */
const part = /([a-z][a-z0-9+.-]*:\/\/[^\s"'`<>|;]+)|(\$\{?\w+)|[^\s"'`;|&()<>{}[\],=:@!]+/gi

function plainText(text: string, hosts: ReadonlySet<string>, isScript: boolean): string {
  let before = ""
  let wasConfided = false
  let end = 0
  return text.replace(part, (word, url: string | undefined, variable: string | undefined, at: number) => {
    const between = text.slice(end, at)
    // A hidden value ends at a blank or a shell operator: "--user ann:pw", "PASS=a,b cmd".
    const isConfided = (confiding.test(before) && !/[;|&\n]/.test(between)) || (wasConfided && !/[\s;|&]/.test(between))
    const isCommand = isScript && (end === 0 || /[;|&({\n]/.test(between) || /^(exec|then|do|else)$/.test(before))
    wasConfided = isConfided
    end = at + word.length
    // A variable's name does not reveal its value.
    before = variable === undefined ? word : ""
    if (variable !== undefined && isVariable(word)) return word
    if (isConfided) return removed
    if (url !== undefined) return plainUrl(url, hosts)
    if (isCommand && isProgram(word)) return word
    const isPlain = [isNumber, isAddress, isFlag, isPath, isFile].some((is) => is(word))
    return isPlain || known.has(word.toLowerCase()) || hosts.has(word) || !/\w/.test(word) ? word : removed
  })
}

function plainUrl(text: string, hosts: ReadonlySet<string>): string {
  const [, scheme = "", host = "", port = "", path = ""] =
    /^([^:]+:\/\/)(?:.*@)?([^/:?#@]*)(:\d+)?([^?#]*)/.exec(text) ?? []
  const isKnown = hosts.has(host) || isAddress(host) || known.has(host.toLowerCase())
  return `${scheme}${isKnown ? host : removed}${port}${/^(\/[a-z_-]{0,12}){0,3}$/.test(path) ? path : ""}`
}
