import { disconnected, reporting } from "../../../core/unexpected.ts"
import { write } from "../copier/channel.ts"
import { type Exit, jailed } from "../copier/programs.ts"

/**
 * The options for both packing and unpacking. Extended attributes include access control lists and file capabilities.
 */
const options = [
  "--directory=/volume",
  "--file=-",
  "--numeric-owner",
  "--xattrs",
  "--xattrs-include=*",
  "--xattrs-exclude=security.selinux",
]

const creating = [
  "--create",
  "--format=posix",
  "--sparse",
  "--blocking-factor=128",
  // With a fixed order and no atime or ctime, unchanged files give the same bytes, which backup programs store once.
  "--sort=name",
  "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime",
  // Tar skips sockets. That needs no warning, because a socket is of no use without its server.
  "--warning=no-file-ignored",
]

function check({ code, said }: Exit): void {
  if (code !== 0) throw new Error(said.split("\n")[0] || `tar exited with code ${code}`)
}

export async function packFolder(folder: string, emit: (bytes: Uint8Array) => Promise<void>): Promise<void> {
  const { child, exit } = jailed("tar", "ro", folder, [...creating, ...options, "."], ["ignore", "pipe", "pipe"])
  try {
    for await (const bytes of child.stdout ?? []) await emit(bytes)
    check(await exit)
  } finally {
    child.kill("SIGKILL")
    await exit
  }
}

/** Unpacks an archive into a folder. Whatever paths the archive contains, tar can change nothing else on the host. */
export async function unpackInto(folder: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
  const args = [
    "--extract",
    "--blocking-factor=128",
    "--warning=no-timestamp",
    "--warning=no-unknown-keyword",
    ...options,
  ]
  const { child, exit } = jailed("tar", "rw", folder, args, ["pipe", "ignore", "pipe"])
  const { stdin } = child
  try {
    if (stdin === null) throw new Error("tar has no input")
    stdin.on("error", reporting("cannot write to tar", ...disconnected))
    // Tar exits at the archive's end, but the stream is read to its own end, because an error there must still fail the
    // unpacking.
    for await (const bytes of archive) if (!(await write(stdin, bytes))) check(await exit)
    stdin.end()
    check(await exit)
  } finally {
    child.kill("SIGKILL")
    await exit
  }
}
