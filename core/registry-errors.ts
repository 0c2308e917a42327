// What an engine's error says about a registry. Its two image stores use different words, and often the status 500.

import { noLogin, paddedAuth } from "./registry-auth.ts"

export const isLogin = (auth: string | undefined): boolean => Boolean(auth && paddedAuth(auth) !== noLogin)

const refusal =
  /unauthorized|(?<!permission )denied|forbidden|no basic auth|authentication required|(incorrect|invalid) username|token.* expired/i

export const isRefusal = (error: string): boolean => refusal.test(error)

/** Whether the registry accepted the login, but has no such repository. Docker Hub and others word it like this. */
export const deniesRepository = (error: string): boolean =>
  /requested access to the resource is denied|insufficient_scope/.test(error)

export const refusedLogin = "the login was refused, and has probably expired"

/** The error message for a request that failed with its login, and again without it. */
export const afterBothFailed = (withLogin: string, without: string): string =>
  deniesRepository(withLogin)
    ? withLogin
    : `${refusedLogin}: ${withLogin}${isRefusal(without) ? "" : `. Without it: ${without}`}`
