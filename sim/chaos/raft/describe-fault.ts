import type { Fault } from "../../raft/fault.ts"

/** A fault of a Raft group in words. Rare ones keep their JSON. */
export function describeFault(fault: Fault): string {
  switch (fault.type) {
    case "crash":
      return `member${fault.member} crashes`
    case "start":
      return `member${fault.member} starts`
    case "restart":
      return `member${fault.member} restarts`
    case "isolate":
      return `member${fault.member} is cut off`
    case "pause":
      return `member${fault.member} is frozen`
    case "resume":
      return `member${fault.member} is thawed`
    case "restart-all":
      return "all members restart"
    case "crash-leader":
      return "the leader crashes"
    case "isolate-leader":
      return "the leader is cut off"
    case "transfer":
      return "the leader hands over leadership"
    case "heal":
      return "all cuts are healed"
    case "cut":
      return fault.oneWay
        ? `the link from member${fault.from} to member${fault.to} is cut`
        : `the link between member${fault.from} and member${fault.to} is cut`
    case "link":
      return `the link from member${fault.from} to member${fault.to} has ${JSON.stringify(fault.conditions)}`
    case "clock":
      return `the clock of member${fault.member} jumps by ${fault.jump_ms} ms and runs at ${fault.rate} times its speed`
    case "disk-full":
      return `the disk of member${fault.member} is ${fault.full ? "full" : "no longer full"}`
    case "disk":
      return `the disk of member${fault.member} has ${JSON.stringify(fault.conditions)}`
    default:
      return JSON.stringify(fault)
  }
}
