/** The fields that give something its name, or name an image. Other requests only refer to such names. */
const naming = /^(Name|SecretName|ConfigName|[Aa]liases|[Ii]mage|[Rr]eferences?|Set|Blank)$/

/** The fields that have a host's name. */
const ofHosts = /^(host|a|b)$/

/** The fields that may have an ID. Anywhere else, 64 hex digits are as likely a key (`openssl rand -hex 32`). */
const referring = /(^i|I)[Dd]s?$|^(Name|name|Target|Source|[Ii]mage|parent|(node|service|task|network|container)s?)$/

/** Matches the ID of a swarm's object, a container or an image, also as a tag. Everybody who repeats the run knows it. */
const id = /(?<=^|:)([0-9a-z]{25}|[0-9a-f]{64})$/g

/** Matches a word as people put it into names: `shop`, `Shop`, `SHOP`, `neo4j`. */
const plain = /^([a-z]*\d{0,2}[a-z]*|[A-Z]*\d{0,2}[A-Z]*|[A-Z][a-z]+)$/

const wordsOf = (text: string): ReadonlyArray<string> => text.match(/[A-Za-z\d]+/g) ?? []
const plainWordsOf = (text: string): ReadonlyArray<string> => wordsOf(text).filter((word) => plain.test(word))

/** The words of a run's own names, at any depth: those of its hosts, objects, images and variables, and its IDs. */
export function* ownWordsIn(value: unknown, field = "", isRequest = false): Generator<string> {
  if (typeof value === "string") yield* inString(value, field, isRequest)
  else if (Array.isArray(value)) for (const one of value) yield* ownWordsIn(one, field, isRequest)
  else if (typeof value === "object" && value !== null && !isUsersMap(field)) {
    const isOfSwarm = isRequest || ("type" in value && value.type === "request")
    for (const [name, one] of Object.entries(value)) yield* ownWordsIn(one, name, isOfSwarm)
  }
}

/** Whether the keys of a field are the user's text, and not the API's own names. */
export const isUsersMap = (field: string): boolean =>
  /^([Ll]abels|Options|DriverOpts|Sysctls|Annotations|StorageOpt|AuxiliaryAddresses|Segments)$/.test(field)

export const isVariables = (field: string): boolean => field === "Env" || field === "env"

/** `isRequest`: in a request to the swarm, where `name` is whatever was asked for. */
function* inString(text: string, field: string, isRequest: boolean): Generator<string> {
  const isVolume = field === "Source" && !text.startsWith("/")
  if (ofHosts.test(field)) yield* wordsOf(text)
  if (naming.test(field) || isVolume || (field === "name" && !isRequest)) yield* plainWordsOf(text)
  if (isVariables(field)) yield* plainWordsOf(/^[^=]*(?==)/.exec(text)?.[0] ?? "")

  const ids = (referring.test(field) && text.match(id)) || []
  for (const one of [...ids, ...(text.match(/(?<=sha256:)[0-9a-f]{64}\b/g) ?? [])]) yield* [one, one.slice(0, 12)]
}
