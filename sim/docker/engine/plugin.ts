import { familiarName } from "../../../core/image-name.ts"

/** A managed plugin. It runs no code: it makes the name of a driver known, which then works as the built-in one does. */
export interface InstalledPlugin {
  readonly Id: string
  /** The plugin's name, with its tag. */
  readonly Name: string
  readonly Reference: string
  readonly Type: "Volume" | "Network" | "Log"
  readonly Enabled: boolean
  readonly Env: ReadonlyArray<string>
}

export const pluginNamed = (plugins: ReadonlyArray<InstalledPlugin>, name: string): InstalledPlugin | undefined =>
  plugins.find(({ Name }) => Name === familiarName(name)) ??
  plugins.find(({ Id }) => name.length > 3 && Id.startsWith(name))
