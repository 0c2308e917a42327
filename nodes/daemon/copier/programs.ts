import { type ChildProcess, execFile, type StdioOptions, spawn } from "node:child_process"
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"

/**
 * The programs that copies need: rsync, and those of util-linux and coreutils for its jail, for flushing and for
 * seeding a copy.
 */
const needed = ["rsync", "unshare", "setpriv", "mount", "chroot", "sync", "touch", "cp"]

const findProgram = (name: string): string | undefined =>
  (process.env.PATH ?? "")
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path))

/** Why this host cannot copy the volumes of an engine with this data root. */
export function copyError(dataRoot: string): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "copying volumes needs root on Linux"
  const missing = needed.find((name) => findProgram(name) === undefined)
  if (missing !== undefined) return `${missing} is not installed`
  return existsSync(join(dataRoot, "volumes")) ? undefined : `the daemon cannot see the engine's folder ${dataRoot}`
}

/** Runs a program. If it fails, the error is the first line of its stderr. */
export const run = (program: string, ...args: ReadonlyArray<string>): Promise<void> =>
  new Promise((resolve, reject) => {
    // The program must not go on writing to a copy after its copier was killed.
    execFile("setpriv", ["--pdeathsig", "KILL", program, ...args], (error, _, said) =>
      error ? reject(new Error(said.trim().split("\n")[0] || error.message)) : resolve(),
    )
  })

/** Writes all of a folder's file system to disk (syncfs). */
export const flush = (folder: string): Promise<void> => run("sync", "--file-system", folder)

/**
 * The shell script that jails a program. It builds a root folder with the host's programs and the volume, and nothing
 * else. That folder is mounted over /sys, which every host has and nothing here needs, in a mount namespace that ends
 * with the command. Without /proc, rsync cannot change the mode of a socket, so the umask must not take anything from
 * the mode with which it creates one. Tar needs a umask for the folders that an archive does not list.
 */
const enterJail = `set -e
access=$1 folder=$2 program=$3 capabilities=$4
shift 4
binary=$(basename "$program")
mount -t tmpfs -o size=1m,mode=755 jail /sys
cd /sys
mkdir volume dev
for name in usr bin lib lib64; do
  if [ -L /$name ]; then cp -P /$name $name
  elif [ -d /$name ]; then mkdir $name; mount -o bind,ro /$name $name
  fi
done
touch "$binary" dev/null
mount -o bind,ro "$program" "$binary"
mount -o bind /dev/null dev/null
mount -o "bind,$access,nosuid,nodev,noexec" "$folder" volume
if [ "$binary" = rsync ]; then umask 0; else umask 022; fi
exec chroot . env -i PATH=/usr/bin:/bin LC_ALL=C setpriv --no-new-privs --inh-caps=-all --bounding-set="$capabilities" "/$binary" "$@"`

/** The capabilities needed to read any file, and to recreate owners, modes and file capabilities. */
const capabilities = { ro: "-all,+dac_override", rw: "-all,+dac_override,+chown,+fowner,+fsetid,+setfcap" } as const

export interface Exit {
  readonly code: number
  /** The beginning of stderr. */
  readonly said: string
}

/**
 * Runs a program in a jail, where it sees one folder, as /volume, and has no network. The jail is needed because the
 * program runs as root, and follows paths that another host or a running container has chosen.
 */
export function jailed(
  name: "rsync" | "tar",
  access: "ro" | "rw",
  folder: string,
  args: ReadonlyArray<string>,
  stdio: StdioOptions,
): { readonly child: ChildProcess; readonly exit: Promise<Exit> } {
  const program = findProgram(name)
  if (program === undefined) throw new Error(`${name} is not installed`)
  const namespaces = ["unshare", "--mount", "--net", "--ipc", "--pid", "--fork", "--kill-child"]
  const script = ["sh", "-c", enterJail, "jail", access, folder, program, capabilities[access]]
  const child = spawn("setpriv", ["--pdeathsig", "KILL", ...namespaces, ...script, ...args], { stdio })
  let said = ""
  child.stderr?.on("data", (text: Buffer) => {
    said = `${said}${text}`.slice(0, 400)
  })
  const exit = new Promise<Exit>((resolve) => {
    child.once("error", ({ message }) => resolve({ code: -1, said: message }))
    child.once("close", (code) => resolve({ code: code ?? -1, said: said.trim() }))
  })
  return { child, exit }
}
