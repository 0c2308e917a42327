// Finds out which held tags have moved, lets rules.ts decide about them, and names the services that stay behind.

import { listed } from "../../../core/counted.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope } from "../../../core/model/stack.ts"
import type { NodeImage } from "../../../nodes/protocol/node-image.ts"
import * as api from "../../api/index.ts"
import { ifAnswered } from "../../errors.ts"
import { type Lookup, lookUpImage } from "../../registry/distribution.ts"
import { credentialsFor, registryAuth } from "../../registry/registry-auth.ts"
import { Deadline } from "../../release/deadline.ts"
import { lookUpBriefly, lookup_ms_max } from "../../release/images.ts"
import { linesOf } from "../../tasks/output.ts"
import type { Node } from "../../types.ts"
import { imageOf } from "../convert.ts"
import type { Deployer } from "../events.ts"
import { type HeldTags, serviceKeyOf, tagOf, versionOf } from "./held-tags.ts"
import { decide, gatherFacts, type MovedTagFacts, movedTagRules } from "./rules.ts"

const nodesAskedAtOnce = 16

interface Facts {
  readonly namespace: string
  readonly nodes: ReadonlyArray<Node>
  readonly held: HeldTags
}

/** How a tag in its registry compares with what is deployed. */
type TagState =
  | { readonly state: "unchanged" | "unanswered" | "own" }
  | { readonly state: "moved"; readonly images: ReadonlyArray<string>; readonly reason: string }

/**
 * Removes from `held` the services that run the user's own image, which follows its tag. Warns of the remaining ones
 * whose tag has moved.
 */
export async function withoutOwnImages(caller: Deployer, { namespace, nodes, held }: Facts): Promise<HeldTags> {
  const tags = [...new Set([...held.values()].map(tagOf))]
  const usersOf = (tag: string) => [...held].filter(([, spec]) => tagOf(spec) === tag)
  const findings = await Promise.all(
    tags.map((tag) =>
      examineTag(
        caller,
        tag,
        usersOf(tag).map(([, spec]) => spec),
        nodes,
      ),
    ),
  )

  const remaining = new Map<string, ServiceSpec>(held)
  for (const [index, tag] of tags.entries()) {
    const finding = findings[index]
    const users = usersOf(tag)
    if (finding?.state === "own") for (const [name] of users) remaining.delete(name)

    // A tag that has never had a digest gets no warning, because its first deploy has reported that.
    if (finding?.state === "unanswered" && users.some(([, spec]) => imageOf(spec) !== tag))
      caller.err(linesOf([`could not resolve the digest of ${tag}: the version that is deployed stays`]))

    if (finding?.state === "moved") {
      const behind = users.filter(([, spec]) => finding.images.includes(imageOf(spec)))
      const keys = [...new Set(behind.map(([name]) => serviceKeyOf(descope(namespace, name))))].sort()
      const kept = `the deployed version stays in ${listed(keys)}, ${finding.reason}`
      caller.err(
        linesOf([`The tag ${tag} has moved, but ${kept}. To update it, deploy with: --pull ${keys.join(" ")}`]),
      )
    }
  }
  return remaining
}

/** Warns of the removed services that come back to their data with another version than they had. */
export async function announceNewVersions(
  caller: Deployer,
  namespace: string,
  returning: ReadonlyArray<ServiceSpec>,
): Promise<void> {
  const notices = [...new Set(returning.map(imageOf))].map(async (image) => {
    const [tag = "", former] = image.split("@")
    const digest = await digestOf(caller, tag)
    if (!digest || digest === former) return []
    const users = returning.filter((spec) => imageOf(spec) === image)
    const keys = [...new Set(users.map(({ Name }) => serviceKeyOf(descope(namespace, Name))))]
    return [
      `The tag ${tag} has moved, so a new version starts on the data of ${listed(keys)}. The last one was ${image}`,
    ]
  })
  caller.err(linesOf((await Promise.all(notices)).flat()))
}

export const lookUpTag = (caller: Deployer, tag: string): Promise<Lookup> =>
  Deadline.within(caller, 0, (deadline) => lookUpBriefly(deadline, tag, registryAuth(caller, tag)))

const digestOf = async (caller: Deployer, tag: string): Promise<string | undefined> =>
  (await lookUpTag(caller, tag)).found?.Descriptor?.digest

/** Finds out whether a tag has moved. `deployed` are the specs that have this tag, usually with a digest. */
async function examineTag(
  caller: Deployer,
  tag: string,
  deployed: ReadonlyArray<ServiceSpec>,
  nodes: ReadonlyArray<Node>,
): Promise<TagState> {
  const digest = await digestOf(caller, tag)
  const isPresent = (name: string): boolean => name.endsWith(`@${digest}`)
  const others = [...new Set(deployed.filter((spec) => !isPresent(versionOf(spec))).map(imageOf))]
  const hasMoved = others.length > 0 ? "moved" : "unchanged"
  const facts = await gatherFacts(movedTagRules, {
    tag: digest ? hasMoved : "unanswered",
    isOwn: () => isOwnImage(caller, tag, others, nodes),
  })
  // The user's own image is decided before the nodes are asked below: a node's tag may be newer than its containers,
  // and would hide that they are behind.
  const answer = decide(movedTagRules, facts)
  if (answer !== "may have data" && answer !== "unknown") return { state: answer }

  const images: Array<string> = []
  for (const image of others) {
    // Without a digest in the spec, only a node knows which version it has pulled.
    const pulled = image === tag ? (await findOnNodes(caller, [image], nodes)).get(image) : undefined
    if (image !== tag || pulled?.RepoDigests.some(isPresent) === false) images.push(image)
  }
  const reason = answer === "unknown" ? "as no node can tell whether that declares a volume" : "which may have data"
  return images.length > 0 ? { state: "moved", images, reason } : { state: "unchanged" }
}

/** Whether an image is the user's own. `deployed` are the versions that nodes have. */
async function isOwnImage(
  caller: Deployer,
  tag: string,
  deployed: ReadonlyArray<string>,
  nodes: ReadonlyArray<Node>,
): Promise<MovedTagFacts["isOwn"]> {
  if (!(await needsLogin(caller, tag))) return false
  // A database in a private mirror needs a login too, but declares the folder of its data.
  const known = [...(await findOnNodes(caller, deployed, nodes)).values()]
  return known.length === 0 ? "unknown" : known.every(({ Volumes }) => Volumes.length === 0)
}

/**
 * Whether a tag that the registry has just served needs a login. A rate limit or an outage does not count as a refusal.
 */
async function needsLogin(caller: Deployer, tag: string): Promise<boolean> {
  if (credentialsFor(caller, tag) === undefined) return false
  return (await ask(caller, (engine) => lookUpImage({ engine }, tag, {})))?.state === "missing"
}

/**
 * Looks images up on the nodes. A node keeps an image after its tasks are gone, so this also works for a service that
 * is scaled to 0.
 */
export async function findOnNodes(
  caller: Deployer,
  images: ReadonlyArray<string>,
  nodes: ReadonlyArray<Node>,
): Promise<ReadonlyMap<string, NodeImage>> {
  const found = new Map<string, NodeImage>()
  const ready = nodes.filter(({ Status }) => Status.State === "ready")
  for (let start = 0; start < ready.length; start += nodesAskedAtOnce) {
    const batch = ready.slice(start, start + nodesAskedAtOnce)
    const missing = [...new Set(images)].filter((image) => !found.has(image))
    if (missing.length === 0) break

    await ask(caller, (engine) =>
      Promise.all(
        missing.map(async (image) => {
          const answers = await Promise.all(batch.map(({ ID }) => ifAnswered(api.inspectNodeImage(engine, ID, image))))
          const answer = answers.find((described) => described !== undefined)
          if (answer) found.set(image, answer)
        }),
      ),
    )
  }
  return found
}

/** Sends a request. The result is undefined after an error or a timeout. Only ctrl-C ends the command. */
export const ask = <A>(caller: Deployer, request: (engine: Deployer["engine"]) => Promise<A>): Promise<A | undefined> =>
  Deadline.within(caller, lookup_ms_max, async (deadline) => {
    const answer = await ifAnswered(request(deadline.caller.engine))
    deadline.checkInterrupt()
    return answer
  })
