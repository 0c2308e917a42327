import { quietly, type Scenario, sleeper, states, until } from "./scenario.ts"

const greeter = `image: "busybox:1.36", command: "sh -c 'echo hello; exec sleep 1d'", stop_signal: KILL`

/** Commands that stay with their containers. */
export const foreground: ReadonlyArray<Scenario> = [
  {
    title: "SIGTERM stops the services that up was given, and not their dependencies",
    name: "terminated",
    files: { "compose.yaml": `services: { a: { ${greeter}, depends_on: [b] }, b: { ${greeter} } }`, out: "" },
    steps: [`$COMPOSE up a >> out 2>&1 & ${until(1, "hello")}; kill $!; wait $!`, states],
  },
  {
    title: "up follows a container through the restarts of its policy",
    name: "crashing",
    files: {
      "compose.yaml": `services: { a: { image: "busybox:1.36", restart: "on-failure:2", command: "sh -c 'echo hello; sleep 1; exit 3'" } }`,
    },
    steps: [["compose up", /(?<=code 3).*/g]],
  },
  {
    title: "logs follows containers that somebody else starts, until the last has ended",
    name: "followed",
    files: { "compose.yaml": `services: { a: { ${greeter} } }`, out: "" },
    steps: [
      `${quietly} up -d`,
      `exec 2> /dev/null; $COMPOSE logs -f >> out & ${until(1, "hello")}; $COMPOSE scale a=2; ${until(2, "hello")}; $COMPOSE stop; wait $!`,
      "grep -o 'a-.*' out | sort",
    ],
  },
  {
    title: "run passes SIGTERM on",
    name: "trapped",
    realOnly: "it needs a shell's traps",
    files: { "compose.yaml": `services: { a: { ${sleeper} } }`, out: "" },
    steps: [
      `$COMPOSE run --rm a sh -c 'trap "echo caught; exit 0" TERM; echo ready; sleep 1d & wait' >> out 2> /dev/null & ${until(1, "ready")}; kill $(pgrep -P $! || echo $!); wait $!; cat out`,
      states,
    ],
  },
  {
    title: "up shows the output of a container that keeps no log",
    name: "unlogged",
    files: {
      "compose.yaml": `services: { a: { image: "busybox:1.36", command: echo hello, logging: { driver: none } } }`,
    },
    steps: ["compose up"],
  },
]
