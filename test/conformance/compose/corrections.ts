import { quietly, type Scenario, sleeper, until } from "./scenario.ts"

/** Where docker compose 2.40 has a known flaw. docs/reference/compose.md lists them. */
export const corrections: ReadonlyArray<Scenario> = [
  {
    title: "the end of a container of run does not abort up",
    name: "beside",
    files: {
      "compose.yaml": `services: { a: { image: "busybox:1.36", command: "sh -c 'echo hello; exec sleep 1d'" } }`,
      out: "",
    },
    steps: [
      `$COMPOSE up --exit-code-from a >> out & ${until(1, "hello")}; $COMPOSE run --rm a sh -c 'exit 7'; docker kill beside-a-1; wait $!; echo $?`,
    ],
    prints: ["beside-a-1", "137"],
  },
  {
    title: "options of address management reach the engine, and volumes_from may be read-only",
    name: "reaching",
    realOnly: "simulated networks have no drivers of address management",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, volumes_from: ["b:ro"] }, b: { ${sleeper}, volumes: [/v] } }\nnetworks: { default: { ipam: { options: { a: b } } } }`,
    },
    steps: [
      "compose create",
      "docker network inspect reaching_default --format '{{.IPAM.Options.a}}'",
      "docker inspect reaching-a-1 --format '{{(index .Mounts 0).RW}}'",
    ],
    prints: ["b", "false"],
  },
  {
    title: "config finds an env file at home, and selects services without interpolation",
    name: "unexpanded",
    files: {
      "compose.yaml": "services: { a: { image: $A, depends_on: [b] }, b: { image: b }, c: { image: c } }",
      "own.env": "A=home",
      "typed.yaml": "services: { typed: { image: a, ports: [$PORT] } }",
    },
    steps: [
      "compose --env-file=~/own.env config --images a",
      "compose -f typed.yaml config --no-interpolate --services",
      "$COMPOSE config --no-interpolate a | grep -o 'image.*'",
    ],
    prints: ["home", "b", "typed", "image: $A", "image: b"],
  },
  {
    title: "start waits when told, ps takes its format from docker's settings, and a hook that fails says why",
    name: "newer",
    files: {
      "compose.yaml": `services:
  a: { ${sleeper}, healthcheck: { test: "true", interval: 200ms } }
  b: { ${sleeper}, post_start: [{ command: "sh -c 'echo no table; exit 3'" }] }`,
      ".docker/config.json": `{ "psFormat": "{{.Service}} {{.Health}}" }`,
    },
    steps: ["compose create", "compose start --wait a", "compose ps", "$COMPOSE start b 2>&1 | tail -2"],
    prints: ["a healthy", "b hook exited with status 3", "no table"],
  },
  {
    title: "a last line without an end is shown once, and no time gets into it",
    name: "unfinished",
    realOnly: "simulated logs have whole lines",
    files: { "compose.yaml": `services: { a: { image: "busybox:1.36", command: printf word } }` },
    steps: [`${quietly} up --no-log-prefix`, `${quietly} up --no-log-prefix`, "compose logs --no-log-prefix"],
    prints: [
      "Attaching to a-1",
      "word",
      "a-1 exited with code 0",
      "Attaching to a-1",
      "word",
      "a-1 exited with code 0",
      "wordword",
    ],
  },
  {
    title: "a folder that is a link in the container stays one when it is synced",
    name: "sync-link",
    realOnly: "simulated engines never refuse to overwrite",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, develop: { watch: [{ path: src, action: sync, target: /app, initial_sync: true }] } } }`,
      "src/linked/file": "hello\n",
      out: "",
    },
    steps: [
      "compose up -d",
      "compose exec a sh -c 'mkdir /app /real; ln -s /real /app/linked'",
      `$COMPOSE watch --no-up >> out 2>&1 & ${until(1, "enabled")}; kill $!`,
      "compose exec a cat /real/file",
    ],
    prints: ["hello"],
  },
  {
    title: "initial_sync copies old files too, and watch follows files that are replaced or removed",
    name: "synced",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, develop: { watch: [
        { path: src, action: sync, target: /app, initial_sync: true, ignore: [deep/skipped] },
        { path: conf, action: sync, target: /conf } ] } } }`,
      "src/deep/old": "",
      "src/deep/skipped": "",
      "src/.a.swp": "",
      conf: "",
      out: "",
    },
    steps: [
      "touch -t 200101010000 src/deep/old",
      `$COMPOSE watch >> out 2>&1 & echo $! > pid; ${until(1, "enabled")}`,
      "compose exec a find /app -type f",
      "for v in one two; do echo $v > new; mv new conf; until docker exec synced-a-1 grep $v /conf; do sleep 0.2; done; done",
      "rm -r src/deep; while docker exec synced-a-1 test -e /app/deep; do sleep 0.2; done; kill $(cat pid)",
    ],
    prints: ["/app/deep/old", "one", "two"],
  },
]
