import type { Support } from "../../compose/support.ts"
import { refusedKeys } from "./adapt.ts"
import { isHandledKey } from "./convert.ts"

/** The keys that mean something only on a developer's machine, or are only notes. */
const withoutEffect = /^(attach|develop|ports\.(name|app_protocol))\b/

/** A key's status in `drydock deploy`, for the table in docs/reference/compose.md. */
export function statusInDeploy({ key, spec, compose }: Support): string {
  if (!key.startsWith("services.*.")) return spec
  const name = key.slice("services.*.".length).replaceAll(".[]", "")
  if (refusedKeys.some((refused) => `${name}.`.startsWith(`${refused}.`))) return "refused"
  if (withoutEffect.test(name)) return "without effect"
  if (name === "container_name") return "as a DNS name"
  if (name === "platform") return "for shipped images"
  return isHandledKey(name) ? compose : spec
}
