import { commandOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { edit, type Rule } from "./rule.ts"

export const tooLittleMemory: Rule<{ readonly limit: number; readonly why: string }> = {
  id: "too-little-memory",
  page: {
    title: "The memory limit is below what the image needs",
    scenario:
      "The kernel kills a container that reaches its limit, and the swarm starts it again, for ever. The limit is compared with the heap that the file gives a JVM, and with a lower bound for well-known images.",
    remedy: "Raise the limit to what `docker stats` shows under load, with a margin.",
    example: `
services:
  app:
    image: elasticsearch:8.15.0
    deploy: { resources: { limits: { memory: 128M } } }`,
    atHome: ["docker service ps --no-trunc try_app   # non-zero exit (137)"],
  },
  find({ service }) {
    const limit = (service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes ?? 0) / 2 ** 20
    const [heap, least] = [heapOf(service), service.known.memory_min ?? 0]
    if (limit === 0 || (limit > heap && limit >= least)) return undefined
    const why = limit <= heap ? `its heap alone may take ${heap} MiB` : `its image needs more than ${least} MiB`
    const key = "deploy.resources.limits.memory"
    const edits = [edit(service, key, `${2 * Math.max(heap, least)}M`)]
    return {
      level: "problem",
      key,
      facts: { limit: Math.round(limit), why },
      proposal: { edits, onlyIf: ["your nodes have the memory"], caveat: "under load it may need more" },
    }
  },
  words: ({ service, facts: { limit, why } }) => ({
    text: `${service} can be killed at its memory limit of ${limit} MiB: ${why}`,
  }),
}

/** In MiB; 0: the file does not say. */
function heapOf({ container }: ServiceProfile): number {
  const options = [commandOf(container), ...(container.Env ?? [])].join(" ").matchAll(/-Xm[sx](\d+)([mg])/gi)
  return Math.max(0, ...[...options].map(([, amount, unit = ""]) => Number(amount) * (/g/i.test(unit) ? 1_024 : 1)))
}
