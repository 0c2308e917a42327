import { upFolderOf } from "../../client/connection/up-folder.ts"

/**
 * Gives `httpEngine` advice about a dead node. Every command includes this, so the code that looks for another manager
 * is loaded only when needed.
 */
export const adviseOn = async (host: string): Promise<string | undefined> =>
  upFolderOf(host) && (await import("./living-manager.ts")).adviseOnDeadNode(host)
