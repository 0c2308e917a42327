import { quietly, type Scenario, sleeper, states } from "./scenario.ts"

/** What containers have of each other, and of volumes and images. */
export const references: ReadonlyArray<Scenario> = [
  {
    title: "containers that share something are replaced together, and docker compose takes them as they are",
    name: "sharing",
    files: {
      "compose.yaml": `services:
  a: { ${sleeper}, network_mode: "service:z", ipc: "service:z", volumes_from: ["z:ro"], label_file: labels, env_file: labels }
  z: { ${sleeper}, ipc: shareable, volumes: [/v], environment: { V: one } }`,
      labels: "a=b\n",
    },
    steps: [
      `${quietly} up -d --no-deps a`,
      `${quietly} up -d`,
      "docker compose up -d",
      "compose exec z touch /v/kept",
      "sed -i s/one/two/ compose.yaml",
      "compose up -d",
      "compose up -d --no-deps a",
      "compose exec a ls /v",
    ],
  },
  {
    title: "a link is another name",
    name: "linked",
    realOnly: "simulated networks have no links",
    files: { "compose.yaml": `services: { a: { ${sleeper}, links: ["z:store"] }, z: { ${sleeper} } }` },
    steps: [`${quietly} up -d`, "compose exec a sh -c 'ping -c 1 store > /dev/null'"],
  },
  {
    title: "a changed volume loses its data only with consent, and another one is mounted at once",
    name: "revolume",
    files: {
      "compose.yaml": `services: { a: { ${sleeper}, volumes: ["data:/v"] } }\nvolumes: { data: { labels: { a: one } } }`,
    },
    steps: [
      `${quietly} up -d`,
      "compose exec a touch /v/kept",
      "sed -i s/one/two/ compose.yaml; $COMPOSE up -d",
      "compose exec a ls /v",
      "echo y | $COMPOSE up -d",
      "compose exec a ls /v",
      "sed -i 's/labels:/name: revolume_other, labels:/' compose.yaml",
      "compose up -d",
      "docker volume rm revolume_data",
    ],
  },
  {
    title: "scaling down takes the outdated first, and numbers go on from the highest",
    name: "outdated",
    files: { "compose.yaml": `services: { a: { ${sleeper}, environment: { V: one } } }` },
    steps: [
      `${quietly} create`,
      "sed -i s/one/two/ compose.yaml",
      `${quietly} create --no-recreate --scale a=2`,
      "compose create",
      "compose create --scale a=2",
      states,
    ],
  },
  {
    title: "one build serves all that name its image, and an unchanged one replaces nothing",
    name: "one-build",
    files: {
      "compose.yaml": `services:
  a: { image: one-build, pull_policy: never }
  z: { image: one-build, pull_policy: build, build: { dockerfile_inline: "FROM busybox:1.36" } }`,
    },
    steps: [
      `${quietly} create`,
      states,
      "$COMPOSE create --build 2>&1 | grep -c Recreate",
      `${quietly} down --rmi local`,
    ],
  },
]
