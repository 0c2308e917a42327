// The configs that registries serve. Image IDs depend on them, so a change breaks stored engines and recordings.
import type { ImageBehaviour } from "../engine/images/image-behaviour.ts"

const shellImage = (repository: string, shell: string, size: number): ImageBehaviour => ({
  repository,
  entrypoint: [],
  cmd: [shell],
  size,
})

const entrypoint = ["docker-entrypoint.sh"]

const redisSettings = { Entrypoint: entrypoint, Cmd: ["redis-server"], WorkingDir: "/data" }

/** What differs in an image's version. Since 8.6, Redis declares no volume. */
export const versionChanges = (familiarName: string): Partial<ImageBehaviour> | undefined =>
  /^redis:(8\.([6-9]|\d\d)|9|\d\d)\b/.test(familiarName) ? { settings: redisSettings } : undefined

/** The images whose behaviour is well known. Most others exist too, and run until they are stopped. */
export const wellKnownImages: ReadonlyArray<ImageBehaviour> = [
  shellImage("busybox", "sh", 4_260_000),
  shellImage("alpine", "/bin/sh", 7_800_000),
  { repository: "debian", entrypoint: [], cmd: ["bash"] },
  shellImage("ubuntu", "/bin/bash", 78_000_000),
  { repository: "hello-world", entrypoint: [], cmd: ["/hello"], size: 13_300, ports: [] },
  {
    repository: "nginx",
    stopSignal: "SIGQUIT",
    stopExitCode: 0,
    banner: "/docker-entrypoint.sh: Configuration complete; ready for start up",
    ports: [80],
    settings: { Entrypoint: ["/docker-entrypoint.sh"], Cmd: ["nginx", "-g", "daemon off;"] },
  },
  {
    repository: "httpd",
    stopSignal: "SIGWINCH",
    stopExitCode: 0,
    ports: [80],
    settings: { Cmd: ["httpd-foreground"], WorkingDir: "/usr/local/apache2" },
  },
  {
    repository: "redis",
    server: "redis-server",
    stopExitCode: 0,
    banner: "* Ready to accept connections tcp",
    ports: [6379],
    settings: { ...redisSettings, Volumes: { "/data": {} } },
  },
  {
    repository: "postgres",
    server: "postgres",
    stopSignal: "SIGINT",
    stopExitCode: 0,
    banner: "LOG:  database system is ready to accept connections",
    ports: [5432],
    settings: { Entrypoint: entrypoint, Cmd: ["postgres"], Volumes: { "/var/lib/postgresql/data": {} } },
  },
  {
    repository: "mysql",
    server: "mysqld",
    ports: [3306],
    settings: { Entrypoint: entrypoint, Cmd: ["mysqld"], Volumes: { "/var/lib/mysql": {} } },
  },
  {
    repository: "mariadb",
    server: "mariadbd",
    ports: [3306],
    settings: { Entrypoint: entrypoint, Cmd: ["mariadbd"], Volumes: { "/var/lib/mysql": {} } },
  },
  {
    repository: "mongo",
    server: "mongod",
    ports: [27017],
    settings: { Entrypoint: entrypoint, Cmd: ["mongod"], Volumes: { "/data/db": {} } },
  },
  { repository: "rabbitmq", ports: [5672] },
  { repository: "memcached", ports: [11211] },
  {
    repository: "registry",
    size: 57_700_000,
    ports: [5000],
    settings: {
      Entrypoint: ["/entrypoint.sh"],
      Cmd: ["/etc/distribution/config.yml"],
      Volumes: { "/var/lib/registry": {} },
    },
  },
  { repository: "estesp/hogit", entrypoint: [], cmd: ["/hogit"] },
  { repository: "progrium/stress", entrypoint: ["/usr/bin/stress", "--verbose"] },
  { repository: "traefik/whoami", ports: [80] },
  { repository: "dockersamples/examplevotingapp_vote", ports: [80] },
  { repository: "dockersamples/examplevotingapp_result", ports: [80] },
  { repository: "dockersamples/examplevotingapp_worker", ports: [] },
]
