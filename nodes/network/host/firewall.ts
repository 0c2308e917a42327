/**
 * Lets traffic of these bridges through the engine's firewall, which forwards only for its own. The rules go at the end
 * of DOCKER-USER, after the operator's. If packets do not reach that chain, as after a flush, they go into FORWARD,
 * unless that is empty and drops nothing.
 */
export function passageChanges(shown: ReadonlyArray<string>, passable: ReadonlySet<string>): ReadonlyArray<string> {
  const isUsed = shown.includes("-A FORWARD -j DOCKER-USER")
  const own = shown.filter((line) => ownPassage.test(line))
  const forbids = shown.some((line) => /^-(P FORWARD DROP|A FORWARD )/.test(line) && !own.includes(line))
  const chain = isUsed ? "DOCKER-USER" : "FORWARD"
  const wanted = new Set(
    isUsed || forbids ? [...passable].flatMap((one) => [passage(chain, "-i", one), passage(chain, "-o", one)]) : [],
  )
  const missing = [...wanted].filter((rule) => !own.includes(rule))
  const rules = shown.filter((line) => line.startsWith(`-A ${chain} `))
  const isReturned = isUsed && rules.at(-1) === `-A ${chain} -j RETURN`
  const place = isUsed ? rules.length + (isReturned ? 0 : 1) : 1
  return [
    ...missing.map((rule) => rule.replace(`-A ${chain}`, `-I ${chain} ${place}`)),
    ...own.filter((rule) => !wanted.has(rule)).map((rule) => rule.replace("-A", "-D")),
  ]
}

const passage = (chain: string, side: "-i" | "-o", bridge: string): string => `-A ${chain} ${side} ${bridge} -j ACCEPT`

const ownPassage = /^-A (FORWARD|DOCKER-USER) -[io] dd-ingress -j ACCEPT$/
