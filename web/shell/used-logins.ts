import type { AuthConfig } from "../../core/registry-auth.ts"

/** Every login since the page was loaded. A link leaves out their passwords, also after a logout. */
export const usedLogins: Array<AuthConfig> = []
