// Finds ports on which nothing listens. The simulation has connected to each from inside its caller: see ../wiring.ts.

import { joined } from "../../core/counted.ts"
import { checkOf, variableOf } from "../../core/model/container-texts.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { madeUpPorts } from "../../sim/assumptions/variables.ts"
import { settingsOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { type UsedPort, usedPortsOf } from "../stack/used-ports.ts"
import { linksOf, usedBy } from "./links.ts"
import { namesOf, pathOf, type Rule, replacement, type Subject, type Symptom } from "./rule.ts"

/** Why a port is wrong, and the ports to choose from instead. */
interface Closed {
  readonly why: string
  readonly instead: ReadonlyArray<number>
}

interface Facts {
  readonly who: string
  readonly port: number
  readonly why: string
  readonly target?: string
  /** More wrong ports of the same service. */
  readonly others?: ReadonlyArray<Facts>
}

export const wrongPort: Rule<Facts> = {
  id: "wrong-port",
  severity: "cannot-work",
  explainsFailedStart: true,
  page: {
    title: "Nothing listens on a port that is used",
    scenario:
      "An address, a proxy's label, a published port or a health check names a port that the container does not listen on. Its ports are taken from its command, its `PORT` variable, and the defaults of well-known images.",
    remedy: remedies["wrong-port"],
    example: "services: { app: { image: nginx:1.27, ports: ['8080:8080'] } }",
  },
  find(subject) {
    const all = [...inOwnPorts(subject), ...inAddresses(subject)]
    const [first = all[0], ...rest] = all.filter(({ condition }) => condition === undefined)
    if (first === undefined) return undefined
    const others = rest.filter(({ facts }) => facts.port !== first.facts.port).map(({ facts }) => facts)
    const edits = [first, ...rest].flatMap(({ proposal }) => proposal?.edits ?? [])
    return { ...first, facts: { ...first.facts, ...(others.length > 0 && { others }) }, proposal: { edits } }
  },
  words: ({ facts }, group) => ({
    text: sentence(facts, namesOf(group)),
    detail: [facts.why, ...(facts.others ?? []).map((one) => `also, ${sentence(one, "it")}: ${one.why}`)].join("; "),
  }),
}

const sentence = ({ who, port, target }: Facts, names: string): string =>
  target
    ? `${names} cannot reach ${target} on port ${port}, which ${who} uses`
    : `nothing in ${names} listens on port ${port}, which ${who} ${who.includes("port") ? "maps to" : "uses"}`

function symptom(service: ServiceProfile, key: string, facts: Omit<Facts, "why">, closed: Closed): Symptom<Facts> {
  const [instead, second] = closed.instead
  // A default port is not in the file, so there is nothing to replace.
  const text = key === "healthcheck" ? checkOf(service.container) : variableOf(service.container, pathOf(key)[1] ?? "")
  const isInFile =
    key !== "configs" && key !== "volumes" && facts.port !== 80 && text?.includes(`${facts.port}`) !== false
  const edits = instead && !second && isInFile ? [replacement(service, key, `${facts.port}`, `${instead}`)] : []
  return { level: "problem", key, facts: { ...facts, why: closed.why }, proposal: { edits } }
}

function* inOwnPorts(subject: Subject): Iterable<Symptom<Facts>> {
  const { service, as } = subject
  const links = linksOf(subject, service)?.ports ?? []
  const used = usedPortsOf(service).map((one, i) => ({ ...one, isRefused: links[i]?.isRefused === true }))
  const of = (user: UsedPort["by"]) => used.filter(({ by }) => by === user)
  const [routed, [checked], published] = [of("proxy"), of("health check"), of("published port")]
  // A service with several routes has several ports, so its health check and PORT do not show which is right.
  const own = routed.length > 1 ? undefined : (checked?.port ?? Number(variableOf(service.container, "PORT")))
  for (const { port, isRefused } of routed) {
    if (port === own || used.some((one) => one.by !== "proxy" && one.port === port)) continue
    const closed = whyClosed(service, port, isRefused, service.listener.exposed ?? (own ? [own] : undefined))
    if (closed)
      yield symptom(service, as === "compose" ? "labels" : "deploy.labels", { who: "the proxy", port }, closed)
  }
  const unchecked = checked && whyClosed(service, checked.port, checked.isRefused)
  if (unchecked) yield symptom(service, "healthcheck", { who: "the health check", port: checked.port }, unchecked)
  // Files often publish ports that are not in use, so one that works is enough.
  const [first, second] = published
  const closed = first && published.every(({ isRefused }) => isRefused) && whyClosed(service, first.port, true)
  if (closed)
    yield symptom(
      service,
      "ports",
      { who: "the published port", port: first.port },
      second ? { ...closed, instead: [] } : closed,
    )
}

function* inAddresses(subject: Subject): Iterable<Symptom<Facts>> {
  const { service } = subject
  for (const { port, target, link, where, beside, isStore, scheme, ...address } of usedBy(subject)) {
    if (target === undefined || !link.resolves) continue
    const { consolePort, clientPort = 0 } = target.known
    const key = beside?.port ? `environment.${beside.port}` : address.key
    const facts = { who: beside?.port ?? where, port: port ?? clientPort, target: target.name }
    const closed = port !== undefined && whyClosed(target, port, link.isRefused)
    if (closed) yield symptom(service, key, facts, closed)
    if (!isStore || scheme?.startsWith("http")) continue
    if (port !== undefined && port === consolePort) {
      const why = `${port} is its web console, and clients use ${clientPort}`
      const condition = scheme ? undefined : "unless it calls the management API"
      yield { ...symptom(service, key, facts, { why, instead: [clientPort] }), condition }
    }
    const [moved = clientPort] = target.listener.ports ?? []
    if (port === undefined && clientPort && moved !== clientPort && !settingsOf(service.container).includes(`${moved}`))
      yield {
        ...symptom(service, key, facts, { why: `it listens on ${moved}`, instead: [] }),
        condition: "unless the program sets another port",
      }
  }
}

/**
 * Why a port is closed, or undefined if it may be open. If a container's ports are unknown, the simulation accepts
 * every connection, so the decision rests on the published ports and on `likely`, the ports that it probably has.
 */
function whyClosed(
  { listener: { ports, possible, exposed }, spec }: ServiceProfile,
  port: number,
  isRefused: boolean,
  likely?: ReadonlyArray<number>,
): Closed | undefined {
  const isOpen = ports ? !isRefused : possible.includes(port) || exposed?.includes(port)
  if (isOpen || port >= madeUpPorts) return undefined
  const mappings = spec.EndpointSpec?.Ports ?? []
  const target = mappings.find(({ PublishedPort }) => PublishedPort === port)?.TargetPort
  if (target && !mappings.some(({ TargetPort }) => TargetPort === port))
    return { why: `${port} is the published port, and the container's port is ${target}`, instead: [target] }
  const instead = ports ?? likely
  return instead && { why: `it listens on ${joined(instead.map(String), "and")}`, instead }
}
