// @ts-check
// What a benchmark needs of its machine. It is checked before anything is built or started.
import { spawnSync } from "node:child_process"
import { existsSync } from "node:fs"

/** @typedef {{ readonly what: string, readonly isMet: () => boolean }} Requirement */

/** @type {(what: string, script: string) => Requirement} */
const succeeding = (what, script) => ({ what, isMet: () => spawnSync("sh", ["-c", script]).status === 0 })

/** @type {(name: string, debianPackage?: string) => Requirement} */
export const program = (name, debianPackage = name) =>
  succeeding(`${name}: apt-get install ${debianPackage}`, `command -v ${name}`)

/** @type {(name: string) => Requirement} */
export const dockerPlugin = (name) =>
  succeeding(`docker ${name}: apt-get install docker-${name}`, `docker ${name} version`)

/** @type {ReadonlyArray<Requirement>} */
export const engines = [
  {
    what: "root on Linux, to start Docker engines",
    isMet: () => process.platform === "linux" && process.getuid?.() === 0,
  },
  program("dockerd", "docker.io"),
  program("docker", "docker.io"),
  program("ip", "iproute2"),
  program("nft", "nftables"),
  program("conntrack"),
  program("busybox", "busybox-static"),
]

/** @type {Requirement} */
export const realImages = {
  what: "the images of real programs: run tools/real-images.sh",
  isMet: () => ["postgres", "node"].every((name) => existsSync(`/opt/drydock-testbed/images/${name}.tar`)),
}
