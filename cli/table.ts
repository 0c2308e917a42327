import type { ServerUse } from "../client/connection/endpoint.ts"
import type { FlagTable } from "./args/flag.ts"
import type { Command } from "./command.ts"

/**
 * What a command does when nobody reads its output any more. Most finish their work, so that the exit code is accurate.
 * An endless log stops. A command that passes on an archive or a container's output fails, unless it is detached.
 */
export type WithoutReader = "stop" | "finish" | "fail"

/** An entry of the command table. Its name is its key in the group; `load` imports the module when it is needed. */
export interface CommandEntry {
  readonly summary: string
  /** The command is about the cluster and not one host, so it continues on another manager if its own fails. */
  readonly anyManager?: true
  /**
   * When the command uses the servers of `drydock machine create`. Default: never. Only read from entries of the root.
   */
  readonly usesServers?: ServerUse
  /** What the command does when nobody reads its output any more. Default: "finish". */
  readonly withoutReader?: WithoutReader
  readonly aliases?: ReadonlyArray<string>
  readonly load: () => Promise<{ readonly command: Command }>
}

export interface Group {
  readonly summary: string
  /** Sets `anyManager` for all commands of the group. */
  readonly anyManager?: true
  readonly usesServers?: ServerUse
  /** Options that may stand before the subcommand as well as after it. */
  readonly options?: () => Promise<FlagTable>
  readonly commands: Readonly<Record<string, CommandEntry | Group>>
  /** What each command that only docker has does, by its name. The error for such a command quotes this. */
  readonly onlyDocker?: Readonly<Record<string, string>>
}

export const isGroup = (entry: CommandEntry | Group): entry is Group => "commands" in entry

export const rm = ["remove"]
export const ls = ["list"]

/** For `load`: picks a command from a module that has several. */
export const named =
  <N extends string>(name: N) =>
  (module: Readonly<Record<N, Command>>): { readonly command: Command } => ({ command: module[name] })
