import { type Scenario, sleeper, until } from "./scenario.ts"

/** Where docker compose 2.40 has a known flaw. docs/compose.md lists them. */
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
    },
    steps: ["compose --env-file=~/own.env config --images a", "$COMPOSE config --no-interpolate a | grep -o 'image.*'"],
    prints: ["home", "b", "image: $A", "image: b"],
  },
  {
    title: "initial_sync copies old files too, and watch follows files that are replaced or removed",
    name: "synced",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, develop: { watch: [
        { path: src, action: sync, target: /app, initial_sync: true, ignore: [deep/skipped] },
        { path: conf, action: sync, target: /conf } ] } } }`,
      ...{ "src/deep/old": "", "src/deep/skipped": "", "src/.a.swp": "", conf: "", out: "" },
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
