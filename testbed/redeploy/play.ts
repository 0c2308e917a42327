import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../core/random.ts"
import type { Fleet } from "../fleet.ts"
import { staleEntries } from "../leftovers.ts"
import { Churn } from "./churn.ts"
import type { Failure } from "./clients.ts"
import { HostFaults } from "./faults.ts"
import { Shop } from "./shop.ts"
import { TaskWatch } from "./task-watch.ts"

export interface PlayOptions {
  readonly services: number
  /** Whether services have virtual IPs and published ports. */
  readonly isPublished: boolean
  /** Who deploy at the same time. */
  readonly users: number
  readonly random: Random
  /** How long nothing fails. */
  readonly calm_ms: number
  /** How many hosts fail afterwards, one after the other. */
  readonly faults: number
  readonly log: (line: string) => void
}

/** How long a host is away: the cluster gives its tasks to others after about 5 s. */
const away_ms = 20_000
const report_ms = 10_000
/** How many failed requests a report shows. */
const shown_max = 5

/**
 * Users deploy, scale and drain without end while clients ask every service; later hosts fail, too. The result is a
 * sentence for each request that failed without a good reason, and for each trace of tasks that are gone.
 */
export async function play(fleet: Fleet, options: PlayOptions): Promise<ReadonlyArray<string>> {
  const { services, isPublished, users, random, calm_ms, faults, log } = options
  const shop = await Shop.open(fleet, services, random.fork("shop"), isPublished)
  const churn = new Churn(fleet.cluster, random.fork("churn"))
  await churn.settled()
  await shop.setHeartbeat("60s")
  log(`${services} services run`)
  await shop.ask()
  const { clients, lasting } = shop
  // A busy machine may have taken a node for dead before the heartbeat was set.
  await churn.settled()
  await lasting.answered()
  clients.begin()
  lasting.failures.length = 0
  let shown = 0
  const report = () => {
    const counts = [...churn.counts].map(([kind, count]) => `${count} times ${kind}`).join(", ")
    const { requests, slowest_ms, failures } = clients
    log(`${counts}; ${requests} requests went well, the slowest took ${slowest_ms} ms; ${failures.length} failed`)
    for (const failure of failures.slice(shown, shown + shown_max)) log(show(failure))
    shown = failures.length
  }
  const ticking = setInterval(report, report_ms)
  const findings: Array<string> = []
  const note = (found: ReadonlyArray<string>) => {
    for (const one of found) log(one)
    findings.push(...found)
  }
  const deploy = async (during: () => Promise<void>) => {
    const over = new AbortController()
    const deploying = churn.run(shop.services, users, over.signal)
    await during().finally(() => over.abort())
    await deploying
  }
  try {
    await deploy(() => pause(calm_ms))
    report()
    note(clients.failures.map((failure) => `in calm times: ${show(failure)}`))
    note(lasting.failures.map((failure) => `in calm times: ${failure}`))
    await lasting.answered()
    note(await staleEntries(fleet))
    const before = clients.failures.length
    const watch = new TaskWatch()
    const hosts = new HostFaults(shop, churn, random.fork("faults"))
    if (faults > 0) {
      await shop.setHeartbeat("5s")
      const watched = new AbortController()
      const watching = watch.run(fleet, watched.signal)
      await deploy(async () => {
        for (let i = 0; i < faults; i++) {
          const fault = await hosts.next(away_ms)
          log(
            `${fault?.kind}: ${fault?.node}, for ${Math.round(((fault?.healed ?? 0) - (fault?.began ?? 0)) / 1_000)} s`,
          )
          note(fault?.findings.map((finding) => `${fault.kind}: ${finding}`) ?? [])
          await pause(away_ms)
        }
      })
      watched.abort()
      await watching
    }
    await lasting.answered()
    lasting.end()
    await shop.clients.end()
    const late = clients.failures.slice(before)
    log(`${late.length} requests failed while hosts did`)
    note(late.filter((one) => !hosts.excuses(one, watch)).map((failure) => `without excuse: ${show(failure)}`))
    note(await staleEntries(fleet))
    await shop.close()
    return findings
  } finally {
    clearInterval(ticking)
    lasting.end()
    await shop.clients.end()
  }
}

const show = ({ node, host, port, isKept, took_ms, reason, taskAddress, began }: Failure): string =>
  `${new Date(began).toISOString()} a request by way of ${node} to ${host}:${port}${isKept ? " on a kept connection" : ""}, led to ${taskAddress}, failed after ${took_ms} ms: ${reason}`
