import { compareSync, encodeBase64, getRounds, hashSync } from "bcryptjs"
import type { CommandLine } from "../../docker/engine/options.ts"
import { remember } from "../../docker/engine/remember.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { complain } from "./tool.ts"

/** Work that one hash may make, as a power of two: more takes a second. */
const cost_max = 14

/** Results for hashes and passwords: a push asks many times. */
const checked = new Map<string, boolean>()

/** Whether the text of a password file lets a user in. Only bcrypt counts, as with the real registry. */
export function isAdmitted(file: string, user: string, password: string): boolean {
  const hash = file
    .split("\n")
    .find((line) => line.startsWith(`${user}:`))
    ?.slice(user.length + 1)
    .trim()
  if (user === "" || !hash || !/^\$2[aby]\$\d\d\$.{53}$/.test(hash) || getRounds(hash) > cost_max) return false
  const key = `${hash} ${password}`
  if (!checked.has(key)) remember(checked, key, compareSync(password, hash))
  return checked.get(key) ?? false
}

/** `htpasswd -Bbn NAME PASSWORD`, or with a file in the place of -n. */
export function* htpasswd(process: Process, { options, operands }: CommandLine): Run<number> {
  const [file, name, password] = options.has("n") ? ["", ...operands] : operands
  if (name === undefined || file === undefined || (password === undefined && !options.has("i"))) {
    yield* complain(process, "usage: htpasswd -Bb[c] FILE NAME PASSWORD, or htpasswd -Bbn NAME PASSWORD")
    return 2
  }
  const cost = Number(options.get("C") ?? 5)
  if (!options.has("B") || !(cost >= 4 && cost <= cost_max)) {
    yield* complain(process, `only bcrypt (-B) with a cost from 4 to ${cost_max} is simulated`)
    return 2
  }
  const salt = encodeBase64(
    Array.from({ length: 16 }, () => process.kernel.random.int(256)),
    16,
  )
  const given = password ?? (yield* process.readAll()).trimEnd()
  const line = `${name}:${hashSync(given, `$2b$${String(cost).padStart(2, "0")}$${salt}`).replace("$2b$", "$2y$")}\n`
  if (file === "") yield* process.write(`${line}\n`)
  else {
    const path = process.path(file)
    const others = options.has("c") ? [] : process.files.read(path).split(/(?<=\n)/)
    process.files.write(path, [...others.filter((one) => !one.startsWith(`${name}:`)), line].join(""))
    yield* process.write(`Adding password for user ${name}\n`, 2)
  }
  return 0
}
