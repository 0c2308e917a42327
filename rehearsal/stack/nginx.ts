import { repositoryOf } from "../../core/image-name.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import { userland } from "../../sim/docker/userland.ts"
import type { ServiceProfile } from "./profile.ts"

/** The configuration errors at which the official nginx exits, each with the service's key that mounts the file. */
export function nginxErrors({
  container,
  source,
}: ServiceProfile): ReadonlyArray<{ readonly key: string; readonly message: string }> {
  // A build or a command may add modules, or fill in the files first.
  if (repositoryOf(container.Image ?? "") !== "nginx" || source.isBuilt || commandOf(container) !== "") return []

  // Files in conf.d are checked only under the stock nginx.conf, which is known to include them.
  const targets = [
    ...(container.Mounts ?? []).map(({ Target }) => Target),
    ...(container.Configs ?? []).map(({ File }) => File?.Name),
  ]
  if (targets.some((target) => target?.startsWith("/docker-entrypoint"))) return []
  const hasOwnMain = targets.some((target = "") => /^\/etc\/nginx\/?(nginx\.conf)?$/.test(target))
  const read = hasOwnMain ? /^\/etc\/nginx\/nginx\.conf$/ : /^\/etc\/nginx\/conf\.d\/[\w-][\w.-]*\.conf$/

  return source.files.flatMap(({ path, key, text }) => {
    const message = read.test(path) && !text.includes("{{") && userland().nginxMistake(path, text)
    return message ? { key, message } : []
  })
}
