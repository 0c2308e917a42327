import * as api from "../../client/api/index.ts"
import { engineNow } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { Service, Task } from "../../client/types.ts"
import { naturalCompare } from "../../core/go/natural-order.ts"
import { familiarImage } from "../../core/image-name.ts"
import { describeHold } from "../../core/model/labels/values/dependencies.ts"
import { shownLine } from "../../core/shown-text.ts"
import { bool, filters, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { ago, capitalize, ellipsis, shortId } from "../format/human.ts"
import { isTable, type Listing, type ListStyle, type Row, renderList } from "../format/listing.ts"

/** Options that `service ps`, `node ps` and `stack ps` share. */
export const psFlags = {
  filter: filters(),
  format: text("Pretty-print tasks using a Go template"),
  "no-resolve": bool("Do not map IDs to Names"),
  "no-trunc": bool("Do not truncate output"),
  quiet: bool("Only display task IDs", { short: "q" }),
}

const listing: Listing = {
  type: "*task.taskContext",
  headers: {
    ID: "ID",
    Name: "NAME",
    Image: "IMAGE",
    Node: "NODE",
    DesiredState: "DESIRED STATE",
    CurrentState: "CURRENT STATE",
    Error: "ERROR",
    Ports: "PORTS",
  },
  columns: ["ID", "Name", "Image", "Node", "DesiredState", "CurrentState", "Error", "Ports"],
  raw: [
    ["id", "ID"],
    ["name", "Name"],
    ["image", "Image"],
    ["node", "Node"],
    ["desired_state", "DesiredState"],
    ["current_state", "CurrentState"],
    ["error", "Error"],
    ["ports", "Ports"],
  ],
}

export interface TaskStyle extends ListStyle {
  readonly "no-trunc": boolean
  readonly "no-resolve": boolean
}

/**
 * Prints tasks like `service ps`, `node ps` and `stack ps`: sorted by name, with earlier tasks of a slot indented below
 * the latest.
 */
export async function printTasks(cli: Cli, tasks: ReadonlyArray<Task>, style: TaskStyle): Promise<void> {
  // Collect a note for each service whose update waits for other services, because no task shows that.
  const waits: Array<string> = []
  const noteWait = ({ Spec, Hold }: Service): void => {
    if (Hold && !style.quiet) waits.push(`${Spec.Name} is ${describeHold(Hold)}`)
  }
  const name = style["no-resolve"] ? async (_kind: string, id: string) => id : resolver(cli, noteWait)
  const named: { task: Task; name: string; node: string }[] = []
  for (const task of tasks) {
    const place = task.Slot === undefined || task.Slot === 0 ? (task.NodeID ?? "") : String(task.Slot)
    const service = await name("services", task.ServiceID)
    named.push({ task, name: `${service}.${place}`, node: await name("nodes", task.NodeID ?? "") })
  }
  named.sort((a, b) => naturalCompare(a.name, b.name) || Date.parse(b.task.CreatedAt) - Date.parse(a.task.CreatedAt))
  const indent = isTable(style.format) ? " \\_ " : ""
  const truncate = !style["no-trunc"]
  const rows = named.map(({ task, name, node }, i) => {
    const shown = named[i - 1]?.name === name ? indent + name : name
    return taskRow(task, shown, node, truncate, engineNow(cli))
  })
  cli.out(await renderList(listing, rows, { ...style, isTerminal: cli.isTerminal }))
  for (const wait of waits) cli.err(`${shownLine(wait)}\n`)
}

const taskRow = (task: Task, name: string, node: string, truncate: boolean, now: number): Row => ({
  ID: truncate ? shortId(task.ID) : task.ID,
  Name: name,
  Image: truncate ? familiarImage(image(task)) : image(task),
  Node: node,
  DesiredState: capitalize(task.DesiredState),
  CurrentState: `${capitalize(task.Status.State)} ${ago(task.Status.Timestamp, now).toLowerCase()}`,
  Error: quoted(truncate ? ellipsis(task.Status.Err ?? "", 30) : (task.Status.Err ?? "")),
  Ports: (task.Status.PortStatus?.Ports ?? [])
    .map((port) => `*:${port.PublishedPort ?? 0}->${port.TargetPort ?? 0}/${port.Protocol ?? ""}`)
    .join(","),
})

const image = (task: Task): string => task.Spec.ContainerSpec?.Image ?? ""
const quoted = (error: string): string => (error === "" ? "" : `"${error}"`)

/** Looks up names by ID, each one once. Unknown objects keep their ID. */
export function resolver(
  cli: Cli,
  onService?: (service: Service) => void,
): (kind: "services" | "nodes", id: string) => Promise<string> {
  const names = new Map<string, string>()
  const ask = async (kind: "services" | "nodes", id: string): Promise<string> => {
    if (kind === "services") {
      const service = await api.inspectService(cli.engine, id)
      onService?.(service)
      return service.Spec.Name
    }
    const node = await api.inspectNode(cli.engine, id)
    return node.Spec.Name || node.Description.Hostname || id
  }
  return async (kind, id) => {
    const known = names.get(id)
    if (known !== undefined) return known
    const name = id === "" ? "" : await ask(kind, id).catch(orId(id))
    names.set(id, name)
    return name
  }
}

const orId =
  (id: string) =>
  (error: unknown): string => {
    if (error instanceof CliError) return id
    throw error
  }
