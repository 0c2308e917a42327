import type { Userland } from "../docker/userland.ts"
import * as npm from "./runtimes/npm/offer.ts"
import { nginxMistake } from "./servers/nginx/config.ts"
import { loadLockStores } from "./stores/load.ts"
import { applicationOf, init, knownProgram, streamServerOf, unsimulated } from "./tools/programs.ts"

const userland: Userland = {
  knownProgram,
  unsimulated,
  init,
  applicationOf,
  streamServerOf,
  loadLockStores,
  nginxMistake,
  npm,
}
export default userland
