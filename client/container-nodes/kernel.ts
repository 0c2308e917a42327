import { existsSync, readFileSync } from "node:fs"
import { release } from "node:os"
import { basename, dirname, join } from "node:path"
import { gunzipSync } from "node:zlib"
import { reportUnless, unreadable } from "../../core/unexpected.ts"
import type { Info } from "../api/index.ts"

/** The modules that a node needs, each with the option of the kernel that builds it. */
const needed = {
  vxlan: "VXLAN",
  nf_tables: "NF_TABLES",
  nft_compat: "NFT_COMPAT",
  nft_nat: "NFT_NAT",
  nft_numgen: "NFT_NUMGEN",
  nft_fib_ipv4: "NFT_FIB_IPV4",
  nft_reject_ipv4: "NFT_REJECT_IPV4",
  nft_reject_inet: "NFT_REJECT_INET",
}

/** What can be read about a kernel. */
export interface Kernel {
  readonly config?: string | undefined
  /** The files of its installed and built-in modules. */
  readonly modules?: string | undefined
}

function read(path: string): Buffer | undefined {
  try {
    return readFileSync(path)
  } catch (error) {
    return reportUnless(`cannot read ${path}`, error, ...unreadable)
  }
}

const isOwnKernel = (version: string): boolean => process.platform === "linux" && version === release()

export const mysqlProfile = "/etc/apparmor.d/usr.sbin.mysqld"

/**
 * Whether the host has an active AppArmor profile for MySQL, as GitHub's runners do. AppArmor attaches a profile by a
 * program's path, even in a privileged container.
 */
export function hasMysqlProfile({ KernelVersion = "", SecurityOptions }: Info, profile = mysqlProfile): boolean {
  if (!isOwnKernel(KernelVersion) || !SecurityOptions?.includes("name=apparmor")) return false
  if (existsSync(join(dirname(profile), "disable", basename(profile)))) return false
  // MariaDB installs a profile that has only comments.
  return /^[^#\n]*\{/m.test(read(profile)?.toString() ?? "")
}

/**
 * Reads a kernel's configuration and modules. Nothing is known of a kernel other than this host's: its nodes report
 * what they lack once they run.
 */
export function readKernel(version: string): Kernel {
  if (!isOwnKernel(version)) return {}
  const packed = read("/proc/config.gz")
  const installed = read(`/lib/modules/${version}/modules.dep`)
  const builtIn = read(`/lib/modules/${version}/modules.builtin`)
  const loaded = Object.keys(needed).flatMap((name) => (existsSync(`/sys/module/${name}`) ? `/${name}.ko` : []))
  return {
    config: packed && gunzipSync(packed).toString(),
    modules: installed && builtIn && [installed, builtIn, ...loaded].join("\n"),
  }
}

/** The needed modules that a kernel is known to lack. */
export function missingModules({ config, modules }: Kernel): ReadonlyArray<string> {
  return Object.entries(needed).flatMap(([name, option]) => {
    if (config?.includes(`\nCONFIG_${option}=y`)) return []
    if (modules !== undefined) return modules.includes(`/${name}.ko`) ? [] : name
    return config === undefined || config.includes(`\nCONFIG_${option}=m`) ? [] : name
  })
}
