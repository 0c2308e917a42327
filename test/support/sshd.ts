import { execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { hasRequirement } from "./requirement.ts"

export const hasSshd = (): boolean => hasRequirement("openssh-server", existsSync("/usr/sbin/sshd"))

export interface Sshd {
  readonly folder: string
  /** With these variables, ssh knows the server as "server", and reads nothing in ~/.ssh. */
  readonly env: { readonly PATH: string }
  logins(): number
  connections(): number
  /** Present connections lose all further data, and stay open. */
  silence(): void
  disconnect(): void
  stop(): void
}

/** A real sshd on loopback. `engine` is the socket that docker uses there, and `settings` are lines of sshd_config. */
export async function startSshd(engine: string, settings = ""): Promise<Sshd> {
  const folder = mkdtempSync(join(tmpdir(), "sshd-"))
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), `${text}\n`, { mode: 0o700 })
  if (process.getuid?.() === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 })
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", `${folder}/key`])

  const links = new Map<Socket, () => void>()
  const server = createServer((socket) => {
    const args = ["-i", "-f", `${folder}/sshd_config`, "-E", `${folder}/log`]
    const { stdin, stdout } = spawn("/usr/sbin/sshd", args, { stdio: ["pipe", "pipe", "ignore"] })
    for (const stream of [socket, stdin, stdout]) stream.on("error", () => socket.destroy())
    stdout.pipe(socket).pipe(stdin)
    links.set(socket, () => {
      socket.unpipe().resume()
      stdout.unpipe().resume()
    })
    socket.on("close", () => {
      links.delete(socket)
      stdin.destroy()
      stdout.destroy()
    })
  })
  await once(server.listen(0, "127.0.0.1"), "listening")

  write("log", "")
  write("known_hosts", `server ${readFileSync(`${folder}/key.pub`, "utf8")}`)
  write("ssh", `#!/bin/sh\nexec /usr/bin/ssh -F ${folder}/config "$@"`)
  write(
    "sshd_config",
    `${settings}
    HostKey ${folder}/key
    AuthorizedKeysFile ${folder}/key.pub
    StrictModes no
    SetEnv DOCKER_HOST=unix://${engine} HOME=${folder} "PATH=${process.env.PATH}"`,
  )
  write(
    "config",
    `HostName 127.0.0.1
    Port ${(server.address() as AddressInfo).port}
    HostKeyAlias server
    UserKnownHostsFile ${folder}/known_hosts
    IdentityFile ${folder}/key
    IdentityAgent none
    ControlPath ${folder}/users-master
    BatchMode yes`,
  )

  const disconnect = (): void => {
    for (const socket of links.keys()) socket.destroy()
  }
  return {
    folder,
    env: { PATH: `${folder}:${process.env.PATH}` },
    logins: () => readFileSync(`${folder}/log`, "utf8").match(/Accepted publickey/g)?.length ?? 0,
    connections: () => links.size,
    silence() {
      for (const silence of links.values()) silence()
    },
    disconnect,
    stop() {
      server.close()
      disconnect()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
