import { bool, format, int, text } from "../../cli/args/flag.ts"
import type { Cli } from "../../cli/cli.ts"
import { command, exactly } from "../../cli/command.ts"
import { renderList } from "../../cli/format/listing.ts"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { configFile, keepLogins, logins, registryKey } from "../platform/registry-auth.ts"
import { usedLogins } from "./used-logins.ts"

// Commands about registries that Drydock leaves to Docker's CLI, which a page does not have.

/** A line that is typed after a question. */
function ask(cli: Cli, question: string, isSecret = false): Promise<string> {
  const { console } = cli
  if (!console?.isTerminal) throw new CliError("error: cannot perform an interactive login from a non-TTY device")
  cli.out(question)
  return new Promise((resolve, reject) => {
    console.open(true).once("data", (data: Buffer) => {
      console.close()
      const keys = String(data)
      const [line = ""] = keys.split("\n")
      const isEnded = !keys.includes("\n")
      cli.out(isSecret || isEnded ? "\n" : `${line}\n`)
      if (isEnded) reject(new CliError("", 130))
      else resolve(line)
    })
  })
}

export const login = command({
  usage: "[OPTIONS] [SERVER]",
  arity: { min: 0, max: 1 },
  flags: {
    password: text("Password. Do not type a real one: registries are simulated", { short: "p" }),
    "password-stdin": bool("Take the password from STDIN"),
    username: text("Username", { short: "u" }),
  },
  async run(cli, { flags, args: [server = ""] }) {
    if (flags["password-stdin"] && flags.username === "")
      throw new CliError("must provide --username with --password-stdin")
    if (flags.password === "" && !flags["password-stdin"] && cli.console?.isTerminal)
      cli.out("Registries are simulated here. Do not type a real password.\n")
    const username = flags.username || (await ask(cli, "Username: "))
    const password = flags["password-stdin"]
      ? String(await cli.stdin()).replace(/\r?\n$/, "")
      : flags.password || (await ask(cli, "Password: ", true))
    const login = { username, password, serveraddress: registryKey(server) }
    usedLogins.push(login)
    const { Status } = await api.logIn(cli.engine, { body: login })
    keepLogins({ ...logins(), [login.serveraddress]: login })
    cli.err(`WARNING! Your password is kept unencrypted in ${configFile}.\n`)
    cli.out(`${Status}\n`)
  },
})

export const logout = command({
  usage: "[SERVER]",
  arity: { min: 0, max: 1 },
  flags: {},
  async run(cli, { args: [server = ""] }) {
    const { [registryKey(server)]: login, ...others } = logins()
    if (login) keepLogins(others)
    cli.out(`Removing login credentials for ${registryKey(server)}\n`)
  },
})

export const search = command({
  usage: "[OPTIONS] TERM",
  arity: exactly(1),
  flags: { format: format(), limit: int("Max number of search results"), "no-trunc": bool("Don't truncate output") },
  async run(cli, { flags, args: [term] }) {
    const found = await api.searchImages(cli.engine, { query: { term, limit: flags.limit } })
    const headers = { Name: "NAME", Description: "DESCRIPTION", StarCount: "STARS", IsOfficial: "OFFICIAL" }
    const rows = found.map(({ name, description, star_count, is_official }) => ({
      Name: name,
      Description: description,
      StarCount: String(star_count),
      IsOfficial: is_official ? "[OK]" : "",
    }))
    const listing = { type: "*formatter.searchContext", headers, columns: Object.keys(headers), quiet: "Name" }
    cli.out(await renderList(listing, rows, { format: flags.format, quiet: false }))
  },
})
