import type { User } from "../caller.ts"
import { CliError } from "../errors.ts"

/** Resolves if the user wants to go on despite the warning, and throws CliError otherwise. */
export async function requireConfirmation(user: User, warning: string): Promise<void> {
  if (!(await user.confirm(warning))) throw new CliError("\nNothing was changed.")
}

export const bulletList = (items: ReadonlyArray<string>): string => items.map((item) => ` - ${item}\n`).join("")
