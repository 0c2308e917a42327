import { checkedText, refuseMore } from "../../cluster/arguments.ts"
import { type ContainerView, listContainers } from "../../cluster/containers.ts"
import { always, type Check, CheckMisuse } from "./check.ts"
import type { ClusterRun } from "./target.ts"

/**
 * Checks that no replica of the service (of any, if none is named) ever runs in two containers at once. It reads the
 * hosts, so it finds the old copy on a node that is cut off, and the overlap of a `start-first` update.
 */
export function noSecondCopy(service?: string, ...more: []): Check<ClusterRun> {
  refuseMore("noSecondCopy takes one service", more)
  if (service !== undefined) checkedText("the service", service)
  const name = "no second copy"
  return {
    name,
    watch(run, target) {
      if (run.cluster === undefined) throw new CheckMisuse("noSecondCopy is for schedules of whole clusters")
      const event = (): string | undefined => describeSecondCopy(listContainers(run.cluster.world, service))
      const recovery = always(name, () => true).watch(run, target)
      return {
        event,
        finish(runUntil) {
          const found = event() ?? recovery.finish?.(runUntil)
          if (service !== undefined) checkExisted(run, service)
          return found
        },
      }
    },
  }
}

/** Throws if the service never existed. This is checked only at the end, because a step may create it. */
function checkExisted({ cluster }: ClusterRun, service: string): void {
  try {
    cluster.containers(service)
  } catch (cause) {
    throw new CheckMisuse(`noSecondCopy names the service ${service}, which never existed`, { cause })
  }
}

function describeSecondCopy(containers: ReadonlyArray<ContainerView>): string | undefined {
  const hosts = new Map<string, string>()
  for (const { service, slot, host } of containers) {
    // A global service has one replica on each host.
    const replica = `${service}.${slot ?? host}`
    const other = hosts.get(replica)
    if (other !== undefined) return `${replica} runs twice, on ${other === host ? host : `${other} and ${host}`}`
    hosts.set(replica, host)
  }
  return undefined
}
