import { execFileSync } from "node:child_process"
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { type Machine, within } from "../../../testbed/lan.ts"
import { type Ended, runProgram, succeeded } from "../../support/processes.ts"
import { root } from "../testbed.ts"
import type { DebianHost } from "./debian-host.ts"

/** A user's computer on a Lan, with `drydock`, ssh and an empty home. It sees no engine or daemon of this machine. */
export class Laptop {
  readonly home = mkdtempSync(join(tmpdir(), "drydock-laptop-"))
  readonly machine: Machine

  constructor(machine: Machine) {
    this.machine = machine
    const { home } = this
    mkdirSync(join(home, "bin"))
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", `${home}/key`])
    writeFileSync(`${home}/ssh_config`, `IdentityFile ${home}/key\nUserKnownHostsFile ${home}/known_hosts\n`)

    const path = `${home}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`
    const programs = {
      ssh: `exec /usr/bin/ssh -F ${home}/ssh_config "$@"`,
      drydock: `exec node "${root}/dist/cli/main.js" "$@"`,
      session: `mount -t tmpfs tmpfs /run; cd ${home}; exec env -i HOME=${home} "PATH=${path}" bash --norc -ec "$1"`,
    }
    for (const [name, text] of Object.entries(programs))
      writeFileSync(join(home, "bin", name), `#!/bin/sh -e\n${text}\n`, { mode: 0o755 })
  }

  /** Makes a host like a rented one: the laptop logs in as root, or as admin with sudo, and apt has a mirror. */
  async rent(host: DebianHost): Promise<void> {
    const hostKey = await host.run(`
      echo "127.0.0.1 localhost $(hostname)" >>/etc/hosts
      useradd --create-home --password '*' admin
      echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
      for home in ~root ~admin; do
        mkdir -p $home/.ssh
        echo '${readFileSync(`${this.home}/key.pub`, "utf8")}' >$home/.ssh/authorized_keys
      done
      echo 'deb [trusted=yes] file:/opt/mirror ./' >/etc/apt/sources.list
      systemctl start ssh systemd-user-sessions
      cat /etc/ssh/ssh_host_ed25519_key.pub`)
    appendFileSync(`${this.home}/known_hosts`, `* ${hostKey}\n`)
  }

  /** Runs a script in bash, in the home. */
  try(script: string): Promise<Ended> {
    return runProgram(...within(this.machine.namespace, "unshare", ["--mount", `${this.home}/bin/session`, script]))
  }

  async run(script: string): Promise<string> {
    return succeeded(await this.try(script)).trim()
  }

  /** Runs a command in a terminal, and answers yes to each question when it appears. */
  async agreeTo(command: string): Promise<string> {
    writeFileSync(join(this.home, "command"), command)
    return await this.run(`
      : >screen
      answer() {
        answered=0
        until grep -q '^Script done' screen || ((SECONDS > 600)); do
          if (($(grep -ciF '[y/n]' screen) > answered)); then echo y; ((++answered)); fi
          sleep 0.2
        done
      }
      answer | script --return --flush --command 'bash command' screen`)
  }

  /** Runs the commands that a message gives on lines of their own. */
  async follow(message: string): Promise<void> {
    const commands = message.match(/^ {2}drydock .*/gm)
    if (commands === null) throw new Error(`there is no command in: ${message}`)
    await this.run(commands.join("\n"))
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true })
  }
}
