import type { Run } from "../../sim/session/run.ts"
import { packedRun } from "../../sim/session/run-link.ts"
import { sharedRun } from "../../sim/session/sharing/share.ts"
import { ownFiles } from "../platform/files.ts"
import { stringsIn } from "./contents.ts"
import { ownSecrets, secretTargetsIn } from "./own-secrets.ts"
import { shippedTexts } from "./shipped.ts"

/** A link, and what its sender is shown of it. */
export interface Draft {
  /** The part of the address after "#". */
  readonly text: string
  readonly warnings: ReadonlyArray<string>
  /** Every string that the link has, under the titles of the dialog. */
  readonly lists: Readonly<Record<string, ReadonlyArray<string>>>
}

/** Makes a link to a run. `environment` has the variables of the user's shell. */
export async function draftOf(
  run: Run,
  includesValues: boolean,
  environment: Readonly<Record<string, string>>,
): Promise<Draft> {
  const all = ownFiles()
  // Docker's own folder has the logins.
  const files = Object.fromEntries(Object.entries(all).filter(([path]) => !/(^|\/)\.docker\//.test(path)))
  const secrets = ownSecrets(all, run.acts ?? [], environment)
  const sharing = { shipped: shippedTexts(), includesValues, secrets, secretTargets: secretTargetsIn(all) }
  const shared = sharedRun({ ...run, files }, sharing)
  const lists = {
    Commands: shared.acts?.map(({ line }) => line) ?? [],
    Values: stringsIn(shared),
    ...(includesValues && {
      Files: Object.entries(shared.files ?? {}).map(([path, text]) => `${path}:\n${text}`),
      "Files that stay out, because they have a secret": Object.keys(all).filter(
        (path) => !shared.files?.[path] && all[path],
      ),
    }),
  }
  return { text: await packedRun(shared), warnings: shared.warnings ?? [], lists }
}
