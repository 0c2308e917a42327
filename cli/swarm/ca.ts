import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { poll, reportLoss } from "../../client/poll.ts"
import type { Node, Swarm, TlsInfo } from "../../client/types.ts"
import { nodeName } from "../../core/model/node.ts"
import { createHash } from "../../core/platform/crypto.ts"
import { shownLine } from "../../core/shown-text.ts"
import { bool, one } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, noArgs } from "../command.ts"
import { drawn } from "../written.ts"
import { caFlags, readPem, withCaFlags } from "./flags.ts"
import { getSwarm } from "./join-instructions.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    ...caFlags,
    "ca-cert": one("pem-file", "Path to the PEM-formatted root CA certificate to use for the new cluster", readPem),
    "ca-key": one("pem-file", "Path to the PEM-formatted root CA key to use for the new cluster", readPem),
    detach: bool("Exit immediately instead of waiting for the root rotation to converge", { short: "d" }),
    quiet: bool("Suppress progress output", { short: "q" }),
    rotate: bool("Rotate the swarm CA - if no certificate or key are provided, new ones will be generated"),
  },
  examples: [
    ["drydock swarm ca", "Show the root certificate"],
    ["drydock swarm ca --rotate", "Rotate the root certificate and wait until all nodes have new certificates"],
  ],
  async run(cli, { flags, changed }) {
    const swarm = await getSwarm(cli)
    if (!flags.rotate) {
      const idle = ["ca-cert", "ca-key", "cert-expiry", "external-ca"].find((flag) => changed.has(flag))
      if (idle !== undefined) throw new CliError(`\`--${idle}\` flag requires the \`--rotate\` flag to update the CA`)
      return printTrustRoot(cli, swarm)
    }
    const external = flags["external-ca"].length > 0
    if (external && flags["ca-cert"] === undefined) {
      throw new CliError(
        "rotating to an external CA requires the `--ca-cert` flag to specify the external CA's cert - " +
          "to add an external CA with the current root CA certificate, use the `update` command instead",
      )
    }
    const cert = flags["ca-cert"] ?? ""
    const key = flags["ca-key"] ?? ""
    if (cert !== "" && !external && key === "") {
      throw new CliError(
        "the --ca-cert flag requires that a --ca-key flag and/or --external-ca flag be provided as well",
      )
    }
    const spec = withCaFlags(swarm.Spec, flags, cert)
    const own = cert === "" && key === ""
    const CAConfig = {
      ...spec.CAConfig,
      SigningCACert: cert,
      SigningCAKey: key,
      ...(own && { ForceRotate: (spec.CAConfig.ForceRotate ?? 0) + 1 }),
    }
    const query = {
      version: swarm.Version.Index,
      rotateWorkerToken: false,
      rotateManagerToken: false,
      rotateManagerUnlockKey: false,
    }
    await cli.engine.post("/swarm/update", { query, body: { ...spec, CAConfig } })
    if (flags.detach) return
    if (!(await rotated(cli, flags.quiet))) return
    if (!flags.quiet) printTrustRoot(cli, await getSwarm(cli))
  },
})

function printTrustRoot(cli: Cli, { TLSInfo }: Swarm): void {
  const root = (TLSInfo?.TrustRoot ?? "").trim()
  if (root === "") throw new CliError("No CA information available")
  cli.out(`${root}\n`)
}

/**
 * Waits until every node has a certificate of the new root and trusts nothing else; returns false if the user
 * interrupts.
 */
async function rotated(cli: Cli, quiet: boolean): Promise<boolean> {
  let lastText = ""
  let isInterrupted = false
  const forget = cli.onInterrupt(() => {
    isInterrupted = true
  })
  const inBackground = (): false => {
    cli.out(
      "Operation continuing in background.\nUse `drydock node ls --format '{{.Hostname}} {{.TLSStatus}}'` to check progress.\n",
    )
    return false
  }
  const named = new Set<string>()
  const look = async (): Promise<boolean | undefined> => {
    if (isInterrupted) return inBackground()
    const { TLSInfo = {}, RootRotationInProgress = false } = await getSwarm(cli)
    const nodes = await api.listNodes(cli.engine)
    const certs = nodes.filter((node) => hasCertificate(node, TLSInfo)).length
    const settled = certs === nodes.length && !RootRotationInProgress
    const roots = settled ? nodes.filter((node) => node.Description.TLSInfo?.TrustRoot === TLSInfo.TrustRoot).length : 0
    const digest = `sha256:${createHash("sha256")
      .update(TLSInfo.TrustRoot ?? "")
      .digest("hex")}`
    const now = `desired root digest: ${digest}
  rotated TLS certificates: ${certs}/${nodes.length} nodes
  rotated CA certificates: ${roots}/${nodes.length} nodes
`
    if (!quiet && now !== lastText) cli.out(lastText !== "" && cli.isTerminal ? drawn(`\u001b[3A\u001b[J${now}`) : now)
    lastText = now
    const down = nodes.filter(({ Status }) => Status.State === "down").filter((node) => !named.has(node.ID))
    for (const node of down.filter((one) => !hasCertificate(one, TLSInfo))) {
      named.add(node.ID)
      cli.err(`Waiting: ${shownLine(nodeName(node))} is down. The rotation ends when that node is back, or removed\n`)
      // The progress line starts again below this message.
      if (cli.isTerminal) lastText = ""
    }
    return (settled && roots === nodes.length) || undefined
  }
  return poll(cli, look, { onLost: reportLoss(cli) }).finally(forget)
}

const hasCertificate = ({ Description: { TLSInfo: has } }: Node, expected: TlsInfo): boolean =>
  has?.CertIssuerPublicKey === expected.CertIssuerPublicKey && has?.CertIssuerSubject === expected.CertIssuerSubject
