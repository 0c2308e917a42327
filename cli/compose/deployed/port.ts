import { describeUnopened, findPorts } from "../../../client/deploy/addresses.ts"
import { CliError } from "../../../client/errors.ts"
import type { Cli } from "../../cli.ts"
import { type Deployed, serviceNamed } from "./find.ts"

/** Where the user reaches a port such as "80/tcp". `index` is a slot, which matters only in host mode. */
export async function deployedAddress(
  cli: Cli,
  deployed: Deployed,
  key: string,
  wanted: string,
  index = 0,
): Promise<string> {
  const { Name } = serviceNamed(deployed, key).Spec
  const ports = (await findPorts(cli, deployed.stack))
    .filter(({ service, task }) => service === key && (index === 0 || task === undefined || task.slot === index))
    .map((found) => ({ ...found, name: `${found.port.TargetPort}/${found.port.Protocol ?? "tcp"}` }))
  const found = ports.find(({ name }) => name === wanted)
  if (found?.address) return found.address
  const known = [...new Set(ports.map(({ name }) => name))].join(", ") || "it has none open"
  throw new CliError(found ? describeUnopened(found.port) : `no port ${wanted} for service ${Name}: ${known}`)
}
