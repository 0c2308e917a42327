import { settingsOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { edit, namesOf, type Rule } from "./rule.ts"

export const tooLittleMemory: Rule<{ readonly limit: number; readonly why: string }> = {
  id: "too-little-memory",
  severity: "cannot-work",
  page: {
    title: "The memory limit is too low",
    scenario:
      "The kernel kills a container at its limit. The limit is compared with a JVM's heap, and with a minimum for well-known images.",
    remedy: "Raise the limit above what `docker stats` shows under load.",
    example: "services: { app: { image: elasticsearch:8.15.0, deploy: { resources: { limits: { memory: 128M } } } } }",
  },
  find({ service, file }) {
    const limit = (service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes ?? 0) / 2 ** 20
    const [heap, least] = [heapOf(service), service.known.memory_min ?? 0]
    if (limit === 0 || (limit > heap && limit >= least)) return undefined
    const why = limit <= heap ? `its heap alone may take ${heap} MiB` : `its image needs more than ${least} MiB`
    const key = file.project?.services.get(service.name)?.mem_limit ? "mem_limit" : "deploy.resources.limits.memory"
    const edits = [edit(service, key, `${2 * Math.max(heap, least)}M`)]
    return {
      level: "problem",
      key,
      facts: { limit: Math.round(limit), why },
      proposal: { edits, onlyIf: ["your nodes have the memory"], caveat: "under load it may need more" },
    }
  },
  words: ({ facts: { limit, why } }, group) => ({
    text: `${namesOf(group)} can be killed at the memory limit of ${limit} MiB`,
    detail: why,
  }),
}

/** A JVM's heap size in MiB, or 0 if the file does not set it. */
function heapOf({ container }: ServiceProfile): number {
  const options = settingsOf(container).matchAll(/-Xm[sx](\d+)([mg])/gi)
  return Math.max(0, ...[...options].map(([, amount, unit = ""]) => Number(amount) * (/g/i.test(unit) ? 1_024 : 1)))
}
