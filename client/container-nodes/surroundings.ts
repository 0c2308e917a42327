// What the nodes inherit from the computer of their engine, and what they cannot.

import type * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { proxyVariables } from "../compose/environment.ts"
import type { Env } from "../connection/context.ts"
import { hasMysqlProfile, mysqlProfile } from "./kernel.ts"
import type { OuterEngine } from "./outer-engine.ts"

type Variables = ReadonlyArray<readonly [name: string, value: string]>
type Described = Pick<OuterEngine, "name" | "info">

/** Why a container cannot use the proxy that the engine reports, or undefined if it can. */
function proxyObstacle({ HttpProxy = "", HttpsProxy = "" }: api.Info): string | undefined {
  const urls = [HttpProxy, HttpsProxy]
  if (urls.some((url) => url.includes("@"))) return "the engine hides its password"
  const isLoopback = (url: string): boolean => /^(\w+:\/\/)?(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/i.test(url)
  return urls.some(isLoopback) ? "it has a loopback address" : undefined
}

/** The proxy that docker's configuration names for containers, or else that of the engine. */
export function proxyOf({ name, info }: Described, env: Env): Variables {
  const configured = proxyVariables({ env, host: name })
  // Docker Desktop always reports a proxy, and routes its containers through that itself.
  if (configured.length > 0 || info.OperatingSystem === "Docker Desktop" || proxyObstacle(info)) return configured
  return Object.entries({ HTTP_PROXY: info.HttpProxy, HTTPS_PROXY: info.HttpsProxy, NO_PROXY: info.NoProxy }).flatMap(
    ([variable, value]) => (value ? [variable, variable.toLowerCase()].map((key) => [key, value] as const) : []),
  )
}

/**
 * Returns the proxy variables for the nodes as NAME=VALUE, and warns of a proxy or AppArmor profile that gets in the
 * way.
 */
export function inheritFrom(
  outer: Described,
  { env, err }: Pick<Caller, "env" | "err">,
  confinesMysql = hasMysqlProfile(outer.info),
): ReadonlyArray<string> {
  const proxy = proxyOf(outer, env)
  const obstacle = proxyObstacle(outer.info)
  if (obstacle && proxy.length === 0)
    err(
      `Warning: the nodes cannot use the engine's proxy, because ${obstacle}. Name one that containers can reach under "proxies" in ~/.docker/config.json\n`,
    )
  if (confinesMysql)
    err(
      "Warning: this host's AppArmor profile for mysqld also applies inside the nodes, where MySQL then cannot start. If you need MySQL there, disable the profile for this whole host:\n" +
        `  sudo ln -s ${mysqlProfile} /etc/apparmor.d/disable/ && sudo apparmor_parser -R ${mysqlProfile}\n`,
    )
  return proxy.map((variable) => variable.join("="))
}
