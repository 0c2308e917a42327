import { Readable } from "node:stream"
import { text } from "node:stream/consumers"
import { finished } from "node:stream/promises"
import { shownText } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import { httpEngine } from "../connection/http.ts"
import { daemonSocket } from "../connection/local-daemon.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { SshAgent } from "../ssh/agent.ts"
import { parseSshAddress, type SshHost } from "../ssh/host.ts"
import type { SshStream } from "../ssh/stream.ts"
import { apiAddress, type SavedServer } from "./metadata.ts"

export const userAgent = `Drydock-Client/${drydockVersion} (${process.platform})`

type Destination = Pick<SavedServer, "name" | "ssh">

/** The value of a NAME=VALUE line in a script's output. A login's startup files may print other lines. */
export const fieldOf = (output: string, name: string): string =>
  new RegExp(`^${name}=(.*)$`, "m").exec(output)?.[1]?.trim() ?? ""

const describeLogin = `
if [ "$(id -u)" = 0 ]; then echo access=root
elif sudo -n true 2>/dev/null; then echo access=sudo
elif command -v sudo >/dev/null; then echo access=password
fi
echo "user=$(id -un)"
echo "connection=$SSH_CONNECTION"`

/** A real host on which commands run as root, over ssh. */
export class Server {
  readonly name: string
  /** The daemon's API. It goes through sudo, because a login does not see a group that its user has just joined. */
  readonly engine: Engine
  user = ""
  /** The host's own address in the ssh connection. */
  loginAddress = ""
  readonly #host: SshHost
  #sudo: ReadonlyArray<string> = []
  #password: string | undefined

  private constructor(destination: Destination) {
    this.name = destination.name
    this.#host = parseSshAddress(destination.ssh).host
    const dial = (): SshStream => this.start(["docker", "-H", `unix://${daemonSocket}`, "system", "dial-stdio"])
    const agent = new SshAgent({ dial, canShareLogin: this.#host.canShareLogin }, undefined)
    const address = { hostname: "localhost", port: 80, agent }
    this.engine = httpEngine(apiAddress(destination), userAgent, undefined, async () => address)
  }

  /**
   * Logs in to a server. `askPassword` is called if sudo needs a password. Throws CliError if the login fails, or
   * cannot become root.
   */
  static async logIn(destination: Destination, askPassword: () => Promise<string>): Promise<Server> {
    const server = new Server(destination)
    const login = await server.#describeLogin()
    server.user = fieldOf(login, "user")
    server.loginAddress = fieldOf(login, "connection").split(" ")[2] ?? ""

    const access = fieldOf(login, "access")
    if (access === "") throw new CliError(`${server.name}: ${server.user} is not root, and sudo is not installed`)
    if (access === "sudo") server.#sudo = ["sudo", "-n"]
    if (access === "password") {
      server.#password = await askPassword()
      // With -k, sudo always reads the password, so that it never reaches the command.
      server.#sudo = ["sudo", "-k", "-S", "--prompt="]
      await server.run("use sudo", "true")
    }
    return server
  }

  /**
   * Returns the login's user, access and connection. Cloud images accept root's key only to print which user to log in
   * as, and some of them then exit with 0.
   */
  async #describeLogin(): Promise<string> {
    const stream = this.#startScript(describeLogin, []).setEncoding("utf8")
    let output = ""
    stream.on("data", (chunk) => {
      output += chunk
    })
    const failure = await finished(stream.end(), { writable: false }).then(() => "", messageOf)
    if (failure === "" && fieldOf(output, "user") !== "") return output

    const answer = output.trim() && `\nThe host says: ${output.trim()}`
    throw new CliError(shownText(`${this.name}: cannot log in: ${failure || "it runs no commands"}${answer}`))
  }

  #startScript(script: string, args: ReadonlyArray<string>): SshStream {
    return this.start(["sh", "-ec", `export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"\n${script}`, "sh", ...args])
  }

  start(command: ReadonlyArray<string>): SshStream {
    const stream = this.#host.run([...this.#sudo, ...command])
    if (this.#password !== undefined) stream.write(`${this.#password}\n`)
    return stream
  }

  /** Runs a shell script and returns its output. `purpose` follows "cannot" in the error. */
  async run(purpose: string, script: string, args: ReadonlyArray<string> = [], input?: Buffer): Promise<string> {
    const stream = this.#startScript(script, args)
    Readable.from(input ?? []).pipe(stream)
    try {
      return await text(stream)
    } catch (error) {
      throw new CliError(`${this.name}: cannot ${purpose}: ${messageOf(error)}`)
    }
  }

  /**
   * Runs a shell script that changes the host. Unlike with `run`, the script finishes even if the connection is lost,
   * and the next one waits for it.
   */
  change(purpose: string, script: string, args: ReadonlyArray<string> = []): Promise<string> {
    const wrapper = `
      trap '' HUP
      if output=$(flock --close /run/drydock-machine.lock sh -ec "$@" 2>&1); then printf '%s\\n' "$output"
      else printf '\\n%s\\n' "$output" | tail -n 30 >&2; exit 1
      fi`
    return this.run(purpose, wrapper, [script, "sh", ...args])
  }
}
