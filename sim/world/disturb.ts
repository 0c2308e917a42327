import { seconds } from "../../core/instant.ts"
import { goodConditions } from "../network/conditions.ts"
import type { Host } from "./host.ts"
import type { Disturbance } from "./input.ts"
import type { World } from "./world.ts"

/** Carries out an input that concerns a host or the network. `hostNamed` throws for an unknown name. */
export function disturb(world: World, input: Disturbance, hostNamed: (name: string) => Host): void {
  world.quietTime.interrupt()
  switch (input.type) {
    case "skip":
      world.quietTime.begin(input.span_ms)
      break
    case "create":
      world.addHost(input.host, input.size).start()
      break
    case "remove":
      hostNamed(input.host).crash()
      world.removeHost(input.host)
      break
    case "crash":
      hostNamed(input.host).crash()
      break
    case "stop":
      hostNamed(input.host).stop(seconds(1), input.clean)
      break
    case "shut-down":
      hostNamed(input.host).shutDown(seconds(1), input.clean)
      break
    case "start":
      hostNamed(input.host).start()
      break
    case "isolate":
      world.network.isolate(hostNamed(input.host).name)
      break
    case "cut":
      world.network.cut(hostNamed(input.a).name, hostNamed(input.b).name, { oneWay: input.oneWay === true })
      break
    case "conditions": {
      const { type: _, ...faults } = input
      world.network.conditions = { ...goodConditions, ...faults }
      break
    }
    case "transfer-leadership":
      hostNamed(input.host).transferLeadership()
      break
    case "link": {
      const { a, b, latency_ms, loss, bandwidth } = input
      const latency = latency_ms === undefined ? {} : { latency_ms_min: latency_ms, latency_ms_max: latency_ms }
      const conditions = { ...latency, ...(loss !== undefined && { loss }), ...(bandwidth && { bandwidth }) }
      world.network.setLink(hostNamed(a).name, hostNamed(b).name, conditions)
      if (!input.oneWay) world.network.setLink(hostNamed(b).name, hostNamed(a).name, conditions)
      break
    }
    case "heal-link":
      world.network.healLink(
        hostNamed(input.a).name,
        hostNamed(input.b).name,
        world.hosts.map(({ name }) => name),
      )
      break
    case "freeze":
      if (input.isKilled) hostNamed(input.host).killDaemon()
      else if (hostNamed(input.host).running) hostNamed(input.host).conditions.freeze(world.now)
      break
    case "thaw":
      hostNamed(input.host).thaw()
      break
    case "clock":
      hostNamed(input.host).conditions.stepClock(input.step_ms)
      break
    case "cpu":
      if (!(Number.isFinite(input.work_us) && input.work_us >= 0))
        throw new TypeError(`work_us is a number of microseconds, not ${input.work_us}`)
      hostNamed(input.host).conditions.work_us = input.work_us
      break
    case "disk": {
      const { type: _, host, ...faults } = input
      hostNamed(host).setDisk(faults)
      break
    }
    case "rejoin":
      world.network.rejoin(hostNamed(input.host).name)
      break
    case "messages":
      world.network.messageFaults.add(input)
      break
    case "heal":
      world.network.messageFaults.clear()
      world.network.resetLinks()
      world.network.heal()
      break
    default:
      throw new TypeError(`unknown input ${JSON.stringify(input satisfies never)}`)
  }
}
