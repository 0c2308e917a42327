import { editDistance } from "../../../core/edit-distance.ts"
import { packageTable } from "../../docker/images/packages.ts"
import { debianNames } from "./debian-names.ts"
import { bitsOf, keyOf } from "./name-filter.ts"

const filter = Buffer.from(debianNames, "base64")

/** Keys of virtual packages, and of those that Ubuntu or other releases of Debian have. */
const elsewhere = (
  "python netcat mysql-client mysql-server mysql-client-0 mysql-server-0 mongodb mongodb-clients chromium-browser firefox " +
  "nodejs-legacy fortune man awk git-core pip gem rubygems iproute realpath ctags qt0-default gnupg-curl docker-cli " +
  "docker-compose-v0 docker-buildx fastfetch valkey-tools valkey-server unrar xz lsb-core ssh-client phantomjs"
).split(" ")

export function isDebianPackage(name: string): boolean {
  const key = keyOf(name)
  if (key === undefined || elsewhere.includes(key)) return true
  return bitsOf(key, filter.length).every((bit) => ((filter[bit >> 3] ?? 0) >> (bit & 7)) & 1)
}

const debianOnly = /^(build-essential|dnsutils|gettext-base|redis-tools|apt-.*|default-.*|libssl-dev)$/

/** Other distributions' names are not known. They have all but Debian's own, misspelt ones, and those that say so. */
export function isOtherPackage(name: string): boolean {
  if (debianOnly.test(name) || /no-?such|not-?exist|non-?exist/.test(name)) return false
  if (packageTable.has(name) || isDebianPackage(name)) return true
  return ![...packageTable.keys()].some((known) => known.length > 3 && editDistance(name, known) === 1)
}
