import type { ChildProcessWithoutNullStreams } from "node:child_process"
import type { Socket } from "node:net"
import { disconnected, reporting } from "../../core/unexpected.ts"

export const keepAlive_s = 15
export const keepAlivesMissed_max = 2

/** The options with which ssh exits after 45 seconds of silence. */
export const timeouts: ReadonlyArray<string> = [
  ...["-o", "ConnectTimeout=30"],
  ...["-o", `ServerAliveInterval=${keepAlive_s}`],
  ...["-o", `ServerAliveCountMax=${keepAlivesMissed_max}`],
]

/** The exit code for ssh's own errors. Others are those of the remote command. */
export const sshFailed = 255

export interface Exit {
  readonly code: number
  /** The end of ssh's standard error. */
  readonly message: string
}

/**
 * How long to wait for output after ssh has exited. A ProxyCommand may outlive ssh, and hold its standard error open.
 */
const lastOutput_ms = 1_000

/** Waits for ssh to exit, without keeping this process alive. */
export function exitOf(ssh: ChildProcessWithoutNullStreams): Promise<Exit> {
  // Pipes to a child process are sockets.
  for (const handle of [ssh, ssh.stdin as Socket, ssh.stdout as Socket, ssh.stderr as Socket]) handle.unref()
  ssh.stdin.on("error", reporting("cannot write to ssh", ...disconnected, "EOF", "ENOTCONN"))
  let stderr = ""
  ssh.stderr.on("data", (chunk) => {
    stderr = `${stderr}${chunk}`.slice(-4_096)
  })

  return new Promise((resolve) => {
    const finish = (code: number | null): void => resolve({ code: code ?? sshFailed, message: stderr.trim() })
    ssh.on("error", ({ message }) => resolve({ code: sshFailed, message: `cannot run ssh: ${message}` }))
    ssh.on("exit", (code) => setTimeout(finish, lastOutput_ms, code).unref())
    ssh.on("close", finish)
  })
}

export const errorOf = ({ code, message }: Exit): Error => new Error(message || `ssh exited with ${code}`)
