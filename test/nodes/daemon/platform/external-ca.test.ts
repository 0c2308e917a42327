import { createServer } from "node:https"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { expect, it, onTestFinished } from "vitest"
import type { Answer } from "../../../../core/errors.ts"
import { type Cluster, type ClusterSpec, defaultClusterSpec } from "../../../../core/model/cluster.ts"
import type { JoinTokens } from "../../../../core/model/root-ca.ts"
import type { SwarmNode } from "../../../../nodes/node/swarm-node.ts"
import { issue, rootExtensions } from "../../../../nodes/transport/ca/issue.ts"
import { type RootKeys, toPem } from "../../../../nodes/transport/ca/root-ca.ts"
import { createRequest, importKey, x509 } from "../../../../nodes/transport/ca/x509.ts"
import { hang_ms } from "../../../support/eventually.ts"
import { makeOwnRoot } from "../../transport/own-root.ts"
import { LiveWorld } from "../live-world.ts"

/** An authority as cfssl serves it, which has a root's key. It also answers nodes of the swarm whose roots `clients` has. */
async function authority({ clients = "" } = {}) {
  const root = await makeOwnRoot("P-256", "outside")
  const sign = (csr: string, nodeId: string, clusterId: string, role: "manager" | "worker") =>
    Effect.runPromise(issue({ root, csr, nodeId, clusterId, role, expiry_ms: 7_200_000, now: Date.now() }))
  const { csr, key } = await Effect.runPromise(createRequest)
  const asked: Array<unknown> = []
  const state = { refuses: false }
  const tls = { key, cert: await sign(csr, "localhost", "ca", "manager"), ca: root.CACert + clients, requestCert: true }
  const server = createServer(tls, (request, response) => {
    let text = ""
    request.on("data", (chunk) => {
      text += chunk
    })
    request.on("end", async () => {
      const { certificate_request, subject, hosts, profile } = JSON.parse(text)
      if (profile === "CA") {
        asked.push({ path: request.url, profile })
        const certificate = await certifyAuthority(root, certificate_request)
        return void response.end(JSON.stringify({ success: true, result: { certificate } }))
      }
      const [{ O, OU }] = subject.names
      asked.push({ path: request.url, CN: subject.CN, OU, hosts })
      const certificate = await sign(certificate_request, subject.CN, O, OU === "swarm-manager" ? "manager" : "worker")
      const good = { success: true, result: { certificate }, errors: [], messages: [] }
      const bad = { success: false, result: null, errors: [{ code: 5100, message: "policy violation" }], messages: [] }
      response.end(JSON.stringify(state.refuses ? bad : good))
    })
  })
  await new Promise<void>((resolve) => server.listen(0, "localhost", resolve))
  onTestFinished(() => void server.close())
  const address = server.address()
  const port = typeof address === "object" ? address?.port : undefined
  return { root, asked, state, url: `https://localhost:${port}/api/v1/cfssl/sign` }
}

interface Swarm extends Pick<Cluster, "Version" | "Spec" | "RootRotationInProgress"> {
  readonly TLSInfo: { readonly TrustRoot: string }
  readonly JoinTokens: JoinTokens
}

const patient = { timeout: hang_ms }

async function certifyAuthority(root: RootKeys, csr: string): Promise<string> {
  const { publicKey, subjectName } = new x509.Pkcs10CertificateRequest(csr)
  const certificate = await x509.X509CertificateGenerator.create({
    subject: subjectName,
    issuer: new x509.X509Certificate(root.CACert).subjectName,
    publicKey,
    signingKey: await importKey(root.CAKey),
    extensions: await rootExtensions(publicKey),
  })
  return toPem(certificate)
}

const answered = async <A>(ask: (reply: (answer: Answer<A>) => void) => void): Promise<A | string> => {
  const answer = await new Promise<Answer<A>>(ask)
  return Result.isSuccess(answer) ? answer.success : answer.failure.message
}

it("nodes get their certificates from the external CA, and a join fails with its error if it refuses", async () => {
  const outside = await authority()
  const world = new LiveWorld(3)
  onTestFinished(() => world.end())
  await world.start()
  const [first, second, third] = world.machines
  if (!first || !second || !third) throw new Error("no machines")
  const at = ({ address }: typeof first) => ({ listenAddr: `${address}:2377`, advertiseAddr: address })
  const ExternalCAs = [{ Protocol: "cfssl" as const, URL: outside.url, CACert: outside.root.CACert }]
  const CAConfig = { SigningCACert: outside.root.CACert, SigningCAKey: outside.root.CAKey, ExternalCAs }
  const init = { dataPathPort: 0, subnetSize: 0, forceNewCluster: false, defaultAddrPool: [] }
  const spec = { ...defaultClusterSpec, CAConfig }
  await answered((reply) => first.daemon.node.init({ ...at(first), ...init, spec, availability: "active" }, reply))
  const swarm = await answered<unknown>((reply) => first.daemon.node.control.request({ op: "swarm.inspect" }, reply))
  expect(swarm).toMatchObject({ Spec: { CAConfig: { ExternalCAs } }, TLSInfo: { TrustRoot: outside.root.CACert } })
  const { JoinTokens } = swarm as { readonly JoinTokens: { readonly Worker: string } }
  const join = (node: SwarmNode, addresses: ReturnType<typeof at>) =>
    answered<null>((reply) =>
      node.join(
        { ...addresses, remoteAddrs: [`${first.address}:2377`], token: JoinTokens.Worker, availability: "active" },
        reply,
      ),
    )
  expect(await join(second.daemon.node, at(second))).toBeNull()
  const CN = second.daemon.node.identity?.nodeId
  expect(outside.asked).toEqual([{ path: "/api/v1/cfssl/sign", CN, OU: "swarm-worker", hosts: ["swarm-worker", CN] }])
  outside.state.refuses = true
  expect(await join(third.daemon.node, at(third))).toMatch(/^no external CA signed the certificate: .*policy violation/)
})

it("the root is given to an external authority that alone has its key, and is taken back", async () => {
  const world = new LiveWorld(2)
  onTestFinished(() => world.end())
  await world.start()
  const [first, second] = world.machines
  if (!first || !second) throw new Error("no machines")
  const { node } = first.daemon
  const at = ({ address }: typeof first) => ({ listenAddr: `${address}:2377`, advertiseAddr: address })
  const settings = { dataPathPort: 0, subnetSize: 0, forceNewCluster: false, defaultAddrPool: [] }
  const init = { ...settings, spec: defaultClusterSpec, availability: "active" } as const
  await answered((reply) => node.init({ ...at(first), ...init }, reply))
  const swarm = () =>
    answered<unknown>((reply) => node.control.request({ op: "swarm.inspect" }, reply)) as Promise<Swarm>
  const rotate = async (CAConfig: ClusterSpec["CAConfig"]) => {
    const { Version, Spec } = await swarm()
    const spec = { ...Spec, CAConfig: { ...Spec.CAConfig, ...CAConfig } }
    const rotated = { rotateWorkerToken: false, rotateManagerToken: false, rotateUnlockKey: false }
    return answered((reply) => node.update({ version: Version.Index, spec, ...rotated }, reply))
  }
  const inside = (await swarm()).TLSInfo.TrustRoot
  const outside = await authority({ clients: inside })
  const { CACert } = outside.root
  const given = (URL: string) => ({ SigningCACert: CACert, ExternalCAs: [{ Protocol: "cfssl" as const, URL, CACert }] })

  expect(await rotate(given("https://localhost:1/"))).toBe(
    "rpc error: code = InvalidArgument desc = there must be at least one valid, reachable external CA corresponding to the desired CA certificate",
  )
  expect(await rotate(given(outside.url))).toBeNull()
  await expect.poll(swarm, patient).toMatchObject({ RootRotationInProgress: false, TLSInfo: { TrustRoot: CACert } })
  const { JoinTokens } = await swarm()
  const join = { remoteAddrs: [`${first.address}:2377`], token: JoinTokens.Worker, availability: "active" } as const
  expect(await answered((reply) => second.daemon.node.join({ ...at(second), ...join }, reply))).toBeNull()

  expect(await rotate({ ExternalCAs: [] })).toMatch(/corresponding to the current CA certificate$/)
  expect(await rotate({ ForceRotate: 1 })).toBeNull()
  expect(outside.asked.at(-1)).toEqual({ path: "/api/v1/cfssl/sign", profile: "CA" })
  await expect.poll(swarm, patient).toMatchObject({ RootRotationInProgress: false })
  expect([inside, CACert]).not.toContain((await swarm()).TLSInfo.TrustRoot)
  expect(await rotate({ ExternalCAs: [] })).toBeNull()
})
