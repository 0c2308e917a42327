import * as Effect from "effect/Effect"
import { HttpServerRequest } from "effect/http/HttpServerRequest"
import { apiError } from "../../core/errors.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { App } from "../../nodes/api/app.ts"
import { splitVersion } from "../../nodes/api/http/protocol-version.ts"
import { failure } from "../../nodes/api/http/reply.ts"

/** The routes that commands about the cluster use. */
const clusterRoute =
  /^\/((services|tasks|nodes|secrets|configs|distribution|drydock)(\/.*)?|_ping|version|info|events|swarm(\/update|\/unlockkey)?|networks(\/(?!prune)[^/]+)?)$/

/** Another manager's API in place of that of a host that is down. It refuses requests about one host. */
export const standIn = (down: string, other: string, app: App): App =>
  Effect.gen(function* () {
    const [path = ""] = splitVersion((yield* HttpServerRequest).url).url.split("?")
    if (clusterRoute.test(path)) return yield* app
    // `inspect` and `exec` look for an object of the host first, and go on to the cluster's only after a 404.
    const status = /^\/(containers|images)\/.+\/json$/.test(path) ? 404 : 503
    const advice = `Start it with 'drydock machine start ${shellWord(down)}', or use -H ${other}`
    return failure(apiError(status, `${down} is down, so this address serves only the cluster. ${advice}`))
  })
