import { quietly, type Scenario, sleeper, states } from "./scenario.ts"

/** Which services, files and variables a command means. */
export const selection: ReadonlyArray<Scenario> = [
  {
    title: "what is not named, or off by its profile, is no orphan and keeps its volumes",
    name: "unnamed",
    files: {
      "compose.yaml": `services: { a: { ${sleeper} }, b: { ${sleeper} }, c: { ${sleeper}, profiles: [p], volumes: ["data:/v"] } }\nvolumes: { data: }`,
    },
    steps: [
      `${quietly} --profile p create`,
      `${quietly} up -d --remove-orphans b`,
      `${quietly} down --remove-orphans a`,
      states,
      `${quietly} rm -f c`,
      `${quietly} down --volumes`,
      "docker volume rm unnamed_data",
    ],
  },
  {
    title: "start takes dependencies and profiles along, and misses no file of another service",
    name: "along",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, profiles: [p], depends_on: [b] }, b: { ${sleeper} }, c: { ${sleeper}, env_file: none.env } }`,
    },
    steps: [
      `${quietly} create a`,
      "compose start a",
      states,
      "compose kill",
      "echo n | $COMPOSE rm",
      states,
      `${quietly} --profile p down`,
    ],
  },
  {
    title: "the .env that names the file comes before the one beside it, and sets Compose's own variables",
    name: "dotenv",
    files: {
      ".env":
        "COMPOSE_FILE=in/compose.yaml\nCOMPOSE_PROJECT_NAME=dotenv\nCOMPOSE_COMPATIBILITY=1\nCOMPOSE_REMOVE_ORPHANS=1\nA=outer\n",
      "in/.env": "A=inner\nB=inner\n",
      "in/compose.yaml": `services: { a: { ${sleeper}, environment: { C: file } } }`,
      "more.env": "A=more\nD=more\n",
    },
    steps: [
      "compose run -e A -e C --env-from-file more.env a sh -c 'echo $A $C $D'",
      ["compose up -d", /run_\w+/g],
      "compose exec -e A -e B a sh -c 'echo $A $B'",
    ],
  },
  {
    title: "options that contradict each other are refused",
    name: "refused",
    files: { "compose.yaml": `services: { a: { ${sleeper} }, b: { ${sleeper} } }` },
    steps: [
      "compose up --build --no-build",
      "compose up -d --exit-code-from a",
      "compose up -V --no-recreate",
      "compose up --attach b a",
      "compose --progress json up --pull sometimes",
      "compose run -P -p 80 a",
      "compose run -l x a",
      "compose logs --index 1",
    ],
  },
  {
    title: "run waits for what it depends on, and mounts the project's volumes",
    name: "prepared",
    files: {
      "compose.yaml": `services:
  job: { image: "busybox:1.36", command: "sh -c 'sleep 1; echo ready > /v/file'", volumes: ["data:/v"] }
  a: { image: "busybox:1.36", entrypoint: ["false"], depends_on: { job: { condition: service_completed_successfully } } }
volumes: { data: }`,
    },
    steps: [
      "$COMPOSE --progress quiet run --rm --entrypoint '' -v data:/data a cat /data/file",
      "compose run -d --rm --no-deps --name prepared-cat --entrypoint cat a",
      "compose exec a echo inside",
      "compose kill",
      "while docker inspect prepared-cat > /dev/null 2>&1; do sleep 0.2; done",
    ],
  },
]
