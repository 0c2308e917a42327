import * as api from "../../client/api/index.ts"
import { struct, text, texts } from "../../core/go/json/types.ts"
import { inspectFormat } from "../args/flag.ts"
import { atLeast, command as define } from "../command.ts"
import { inspectAll } from "../format/inspect.ts"

/** Docker's Go type of a volume, which gives the order of the fields. */
const order = struct("volume.Volume", {
  ClusterVolume: struct("volume.ClusterVolume", {}),
  CreatedAt: text,
  Driver: text,
  Labels: texts,
  Mountpoint: text,
  Name: text,
  Options: texts,
  Scope: text,
  Status: struct("map[string]interface {}", {}),
  UsageData: struct("volume.UsageData", {}),
})

export const command = define({
  usage: "[OPTIONS] VOLUME [VOLUME...]",
  arity: atLeast(1),
  flags: { format: inspectFormat() },
  examples: [["drydock volume inspect --format '{{.Mountpoint}}' data", "Show the path of a volume's files"]],
  run: (cli, { flags, args }) =>
    inspectAll(cli, args, { format: flags.format, type: order.name, order }, (name) =>
      api.inspectVolume(cli.engine, name),
    ),
})
