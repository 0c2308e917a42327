import { type Scenario, sleeper } from "./scenario.ts"

const names =
  "docker ps --all --filter label=com.docker.compose.project=$(basename $PWD) --format '{{.Names}} {{.State}}' | sort"
/** Healthy once the file is there. */
const checked = (retries: number) => `healthcheck: { test: test -e /ready, interval: 200ms, retries: ${retries} }`
const ready = `${sleeper.replace("sleep 1d", "sh -c 'sleep 0.5; touch /ready; exec sleep 1d'")}, ${checked(10_000)}`
const sick = `${sleeper}, ${checked(3)}`

/** What waits for what. */
export const dependencies: ReadonlyArray<Scenario> = [
  {
    title: "a service waits until another is healthy",
    name: "healthy",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { db: { condition: service_healthy } } }, db: { ${ready} } }`,
    },
    steps: ["compose up -d", names, "compose stop", "compose up -d"],
  },
  {
    title: "a service does not start when another is never healthy",
    name: "sick",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { db: { condition: service_healthy } } }, db: { ${sick} } }`,
    },
    steps: ["compose up -d", names],
  },
  {
    title: "a service waits until another has done its work",
    name: "completed",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { job: { condition: service_completed_successfully } } }, job: { image: busybox:1.36, command: sleep 0.5 } }`,
    },
    steps: ["compose up -d", names],
  },
  {
    title: "a service does not start when another has failed",
    name: "failed",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { job: { condition: service_completed_successfully } } }, job: { image: busybox:1.36, command: 'false' } }`,
    },
    steps: ["compose up -d", names],
  },
  {
    title: "a dependency that need not be there stops nobody",
    name: "optional",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { job: { condition: service_completed_successfully, required: false } } }, job: { image: busybox:1.36, command: 'false' } }`,
    },
    steps: ["compose up -d", names],
  },
  {
    title: "a service is restarted with the one that it depends on",
    name: "together",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { db: { condition: service_started, restart: true } } }, db: { ${sleeper} }, other: { ${sleeper}, depends_on: [db] } }`,
    },
    steps: [
      "compose up -d",
      "compose restart db",
      "compose restart --no-deps db",
      "sed -i 's/db: { image/db: { environment: { A: b }, image/' compose.yaml",
      "compose up -d",
      "compose up -d --force-recreate db",
    ],
  },
  {
    title: "up waits until all is healthy when told",
    name: "wait-up",
    files: { "compose.yaml": `services: { web: { ${sleeper} }, db: { ${ready} } }` },
    steps: ["compose up --wait", "compose ps --format '{{.Service}} {{.Health}}'"],
  },
  {
    title: "up --wait fails when something is not healthy",
    name: "wait-sick",
    files: { "compose.yaml": `services: { db: { ${sick} } }` },
    steps: ["compose up --wait", "compose up --wait --wait-timeout 1"],
  },
  {
    title: "up --wait fails when something ends",
    name: "wait-end",
    // Without a check, a job that is slow to end would count as ready.
    files: {
      "compose.yaml": `services: { job: { image: busybox:1.36, command: sh -c 'exit 4', ${checked(10_000)} } }`,
    },
    steps: ["compose up --wait"],
  },
  {
    title: "up --wait lets jobs end that others wait for",
    name: "wait-job",
    files: {
      "compose.yaml": `services: { job: { image: busybox:1.36, command: 'true' }, web: { ${sleeper}, depends_on: { job: { condition: service_completed_successfully } } } }`,
    },
    steps: ["compose up --wait", "compose ps -a --format '{{.Service}} {{.State}}'"],
  },
  {
    title: "start and restart wait for what must be healthy first",
    name: "wait-again",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { db: { condition: service_healthy, restart: true } } }, db: { ${ready} } }`,
    },
    steps: ["compose up -d", "compose restart db", "compose stop", "compose start"],
  },
  {
    title: "services that need each other are refused",
    name: "circle",
    files: { "compose.yaml": `services: { a: { ${sleeper}, depends_on: [b] }, b: { ${sleeper}, depends_on: [a] } }` },
    steps: ["$COMPOSE up -d 2>&1 | grep -o 'dependency cycle.*'"],
  },
  {
    title: "a dependency without a health check cannot be healthy",
    name: "unchecked",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, depends_on: { db: { condition: service_healthy } } }, db: { ${sleeper} } }`,
    },
    steps: ["compose up -d", names],
  },
  {
    title: "services are taken down in the opposite order",
    name: "order",
    files: {
      "compose.yaml":
        "services: { web: { image: busybox:1.36, command: sleep 1d, init: true, depends_on: [db] }, db: { image: busybox:1.36, command: sleep 1d, init: true } }",
    },
    steps: [
      ["$COMPOSE up -d 2>&1 | grep Started", /$^/],
      ["$COMPOSE down 2>&1 | grep -v Network", /$^/],
    ],
  },
  {
    title: "a service shares another one's network",
    name: "shared",
    files: {
      "compose.yaml": `services: { web: { ${sleeper}, network_mode: 'service:db' }, db: { ${sleeper}, hostname: shared-host } }`,
    },
    steps: ["compose up -d", "compose exec web hostname"],
  },
]
