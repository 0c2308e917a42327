import type { Mount } from "../../../core/model/container-spec.ts"
import { type Case, config, environment, requestCase, secret, serviceCase } from "../case.ts"

/** Templates that Swarm expands. Each becomes an environment variable and a probe. */
const expanded: Readonly<Record<string, string>> = {
  service: "{{.Service.ID}} {{.Service.Name}} {{.Service.Labels}}",
  node: "{{.Node.ID}} {{.Node.Hostname}} {{.Node.Platform.OS}} {{.Node.Platform.Architecture}}",
  task: "{{.Task.ID}} {{.Task.Name}} {{.Task.Slot}}",
  structs: "{{.Node.Platform}} {{.Task}}",
  labels: '{{index .Service.Labels "tier"}}|{{index .Service.Labels "missing"}}|{{len .Service.Labels}}',
  range: "{{range $key, $value := .Service.Labels}}{{$key}}={{$value}},{{else}}none{{end}}",
  loops: "{{range 9}}{{if eq . 1}}{{continue}}{{else if gt . 3}}{{break}}{{end}}{{.}}{{end}}",
  join: '{{join "-" .Service.Name .Task.Slot}}|{{join "-"}}',
  urlquery: '{{urlquery "a b&c/é~*" 1 2}}',
  html: "{{html `<a href=\"x\">'&'</a>`}}",
  js: '{{js "it\'s \\"<b>\\" a=b & \\\\ \\t é \\u2028"}}',
  print: '{{print 1 2 "a" 3 true}}',
  printf: '{{printf "%03d|%-4s|%5.2s|%q|%x|%X|%v|%t|%+d|%c|%o|%b|%%" 7 "a" "xyz" "é\\n" "hi" 255 1.5 true 3 65 8 5}}',
  printfMistakes: '{{printf "%02d|%02s|%s|%d" .Task.Slot .Task.Slot 1}}|{{printf "a" 1}}',
  bytes: '{{len "é"}} {{index "abc" 1}} {{slice "éa" 2}} {{slice .Service.Name 0 3}}',
  literals: "{{'a'}} {{0x10}} {{0o17}} {{017}} {{0b11}} {{1_000}} {{-2}} {{\"\\x41\\101\\u00e9\"}}",
  logic: '{{and 0 (index .Task.Slot 9)}} {{or "" "b"}} {{not ""}} {{eq .Task.Slot "3" "1"}} {{lt "a" "b"}}',
  variables:
    "{{$a := 1}}{{if true}}{{$a = 2}}{{$a := 3}}{{end}}{{$a}}{{with .Task}} {{.Slot}} {{$.Service.Name}}{{end}}",
  named: '{{define "t"}}[{{.}}]{{end}}{{template "t" .Task.Slot}}{{block "b" 2}}({{.}}){{end}}',
  trimming: "a  {{-  .Task.Slot  -}}  b {{- /* note */ -}} c",
}

/** Templates that Swarm refuses when the service is created. */
const refused: Readonly<Record<string, string>> = {
  "unknown-field": "{{.Node.Platform.Bogus}}",
  "unknown-function": "\n{{upper .Task.Slot}}",
  "missing-label": "{{.Service.Labels.missing}}",
  "slot-as-number": "{{if eq .Task.Slot 1}}first{{end}}",
  "undefined-variable": "{{$nosuch}}",
  "secret-in-env": '{{secret "password"}}',
  "join-number": '{{join "-" 1}}',
  "slice-too-long": "{{slice .Service.Name 0 99}}",
  "too-few-arguments": "{{len}}",
  "break-outside-range": "{{break}}",
  "unclosed-block": "{{if true}}",
  "unclosed-comment": "{{/* note",
}

const volume = (more: Mount): Mount => ({ Type: "volume", Source: "data", Target: "/data", ...more })

const refusedMounts: Readonly<Record<string, ReadonlyArray<Mount>>> = {
  source: [volume({ Source: "{{.Bogus}}", Target: "{{.Wrong}}" })],
  target: [volume({ Target: "{{.Bogus}}" })],
  label: [volume({ VolumeOptions: { Labels: { key: "{{.Bogus}}" } } })],
  "driver-option": [volume({ VolumeOptions: { DriverConfig: { Options: { device: "{{.Bogus}}" } } } })],
  "same-target": [volume({ Target: "/{{.Task.Slot}}" }), volume({ Target: "/1" })],
}

/** The configs that are created with the template driver. */
export const templatedConfigs: Readonly<Record<string, string>> = {
  greeting:
    '{{.Service.Name}}.{{.Task.Slot}} {{secret "key"}} {{config "colour"}} {{env "MODE"}}|{{env "NONE"}}|{{env "SLOT"}}',
  node: "{{.Node.Hostname}}",
  bytes: '{{secret "binary"}}',
  broken: '{{secret "nosuch"}}',
}

export const templateCases: ReadonlyArray<Case> = [
  serviceCase("templates", {
    on: "worker1",
    service: { Labels: { tier: "front", zone: "b" } },
    container: {
      Hostname: "{{.Node.Hostname}}-{{.Task.Slot}}",
      Env: [...Object.entries(expanded).map(([name, text]) => `${name}=${text}`), "{{.Task.Slot}}=name"],
      Args: ["sh", "-c", "sleep 1d; true", "{{.Task.Slot}}"],
      Dir: "/{{.Task.Slot}}",
    },
    probes: {
      ...Object.fromEntries(Object.keys(expanded).map((name) => [name, `echo "$${name}"`])),
      hostname: "hostname",
      "not expanded": `${environment} | grep =name; tr '\\0' '\\n' < /proc/1/cmdline | tail -n1; pwd`,
    },
  }),
  serviceCase("global", {
    service: { Mode: { Global: {} } },
    container: { Env: ["TASK={{.Task.Slot}} {{.Task.Name}}"] },
    probes: { slot: "echo $TASK" },
  }),
  serviceCase("templated-configs", {
    container: {
      Env: ["MODE=test", "SLOT={{.Task.Slot}}"],
      Secrets: [secret("password", "key"), secret("binary", "binary")],
      Configs: ["greeting", "node", "bytes", "colour"].map((name) => config(name, name)),
    },
    probes: { functions: "cat /greeting", node: "cat /node", "binary secret": "od -An -tx1 /bytes" },
  }),
  serviceCase("broken-config", { container: { Configs: [config("broken", "broken")] } }),
  requestCase("label-as-field", {
    service: { Labels: { tier: "front" } },
    container: { Hostname: "{{.Service.Labels.tier}}" },
  }),
  ...Object.entries(refused).map(([name, text]) =>
    requestCase(`template-${name}`, { container: { Env: [`A=${text}`] } }),
  ),
  ...Object.entries(refusedMounts).map(([name, Mounts]) =>
    requestCase(`template-mount-${name}`, { container: { Mounts } }),
  ),
]
