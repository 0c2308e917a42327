import { repositoryOf } from "../../../core/image-name.ts"
import type { distributions } from "./distributions.ts"
import { nginxFiles, unprivilegedNginxFiles } from "./nginx-files.ts"

/** What is in the images of a repository beside their distribution. Lists are words, separated by blanks. */
export interface ImageRow {
  /** The image's distribution if the tag names none. Default: Debian. */
  readonly distribution?: keyof typeof distributions
  /** The image's version if the tag names none, and the environment variable that holds the version. */
  readonly version?: readonly [version: string, variable: string]
  /** Full versions, for tags that name only the beginning of one. */
  readonly releases?: string
  /** The image's programs, which are in /usr/local/bin unless they have a path. */
  readonly programs?: string
  /** Whether the image gets programs in ways that are not simulated, so that whatever is called counts as present. */
  readonly isOpen?: boolean
  /** Programs that the image lacks despite `isOpen`, until a package brings them. */
  readonly lacks?: string
  /** Whether the tags without "slim" or "alpine" have compilers, git, curl and wget. */
  readonly hasBuildTools?: boolean
  /** The image's users as "name:uid:gid:home:shell". The last fields may be left out. */
  readonly users?: string
  /** The image's folders. They belong to the first of `users`, as do the `files` in them. */
  readonly folders?: string
  /** The image's files by path. One that begins with "#!" is executable. */
  readonly files?: Readonly<Record<string, string>>
  readonly env?: string
  /**
   * The command that the image runs unless its settings have one. Without a command, a stand-in only accepts
   * connections.
   */
  readonly command?: ReadonlyArray<string>
  /** The image's entrypoint, unless its settings have one. */
  readonly entrypoint?: string
  /** The user that runs the image's programs, unless its settings name one. */
  readonly user?: string
  /** The repository that the image is built on, and whose server it has. */
  readonly origin?: string
  /** The first version that is built on Debian 12 (bookworm). Earlier tags are built on an older Debian. */
  readonly bookwormSince?: string
  /** What differs in the image's Alpine variants. */
  readonly alpine?: ImageRow
}

/** An entrypoint script that runs its arguments, and passes bare options to the server. */
const entrypoint = (server: string): Readonly<Record<string, string>> => ({
  "/usr/local/bin/docker-entrypoint.sh": `#!/bin/sh\ncase "$1" in -* | *.conf) set -- ${server} "$@" ;; esac\nexec "$@"\n`,
})

const language = (programs: string, version: string, variable: string, more: ImageRow = {}): ImageRow => ({
  programs,
  version: [version, variable],
  isOpen: true,
  ...more,
})

/** A server of which little more is known than its users. */
const service = (users: string, programs: string, more: ImageRow = {}): ImageRow => ({
  distribution: "unknown",
  isOpen: true,
  users,
  programs,
  ...more,
})

const shell = (distribution: keyof typeof distributions): ImageRow => ({ distribution, command: ["/bin/bash"] })

const distroless = (major: number): ImageRow => ({
  distribution: "distroless",
  programs: "/nodejs/bin/node",
  entrypoint: "/nodejs/bin/node",
  env: `NODE_VERSION=${major}.20.0`,
})

const java = language("java javac jar keytool curl wget", "21.0.9", "JAVA_VERSION", { distribution: "ubuntu" })
const php = language(
  "php php-fpm apache2-foreground docker-php-ext-install curl gcc g++ make",
  "8.4.15",
  "PHP_VERSION",
  {
    folders: "/var/www/html /usr/local/etc/php/conf.d /etc/apache2/sites-available",
    files: Object.fromEntries(
      [
        ...["php/php.ini-production", "php/php.ini-development", "php-fpm.d/www.conf"].map(
          (name) => `/usr/local/etc/${name}`,
        ),
        ...["apache2.conf", "ports.conf", "sites-available/000-default.conf", "conf-available/docker-php.conf"].map(
          (name) => `/etc/apache2/${name}`,
        ),
      ].map((path) => [path, ""]),
    ),
    bookwormSince: "8.1",
    env: "PHP_INI_DIR=/usr/local/etc/php",
    alpine: { users: "www-data:82" },
  },
)

const mysql: ImageRow = {
  distribution: "oraclelinux",
  version: ["9.5.0", "MYSQL_VERSION"],
  programs: "/usr/sbin/mysqld /usr/bin/mysql /usr/bin/mysqladmin /usr/bin/mysqldump gosu",
  users: "mysql:999:999:/var/lib/mysql:/bin/bash",
  folders: "/var/lib/mysql /var/run/mysqld /etc/mysql/conf.d /docker-entrypoint-initdb.d",
  files: entrypoint("mysqld"),
  command: ["mysqld"],
}

const nginx: ImageRow = {
  version: ["1.29.3", "NGINX_VERSION"],
  programs: "/usr/sbin/nginx /usr/sbin/nginx-debug /usr/bin/curl /usr/bin/envsubst openssl",
  users: "nginx:101",
  bookwormSince: "1.25",
  files: nginxFiles,
  command: ["nginx"],
}

const postgresClients = "psql pg_isready pg_dump pg_dumpall pg_restore createdb dropdb createuser"
const postgresPrograms = `postgres pg_ctl ${postgresClients} gosu /bin/bash`

const postgres: ImageRow = {
  version: ["17.7", "PG_VERSION"],
  // Debian's package has the clients in /usr/bin. The Alpine variant is built from source, and does not.
  programs: `${postgresPrograms} ${postgresClients.replace(/\S+/g, "/usr/bin/$&")}`,
  bookwormSince: "12",
  users: "postgres:999:999:/var/lib/postgresql:/bin/bash",
  folders: "/var/lib/postgresql /var/lib/postgresql/data /var/run/postgresql",
  files: entrypoint("postgres"),
  command: ["postgres"],
  env: "PGDATA=/var/lib/postgresql/data LANG=en_US.utf8",
  alpine: { programs: postgresPrograms, users: "postgres:70:70:/var/lib/postgresql:/bin/sh" },
}

export const builtOnPostgres: ReadonlyArray<string> = [
  "postgis/postgis",
  "pgvector/pgvector",
  "ankane/pgvector",
  "timescale/timescaledb",
]

/**
 * The contents of images, by repository. An image that is not here has every tool and every user. No image's ID depends
 * on this table.
 */
export const imageTable: ReadonlyMap<string, ImageRow> = new Map(
  Object.entries<ImageRow>({
    busybox: { distribution: "busybox" },
    alpine: { distribution: "alpine" },
    debian: { distribution: "debian" },
    ubuntu: { distribution: "ubuntu" },
    fedora: shell("fedora"),
    centos: shell("centos"),
    rockylinux: shell("rockylinux"),
    almalinux: shell("almalinux"),
    oraclelinux: shell("oraclelinux"),
    amazonlinux: shell("amazonlinux"),
    bash: { distribution: "alpine", programs: "bash", command: ["bash"] },

    node: language("node nodejs npm npx yarn corepack", "22.21.1", "NODE_VERSION", {
      hasBuildTools: true,
      bookwormSince: "18",
      releases: "14.21.3 16.20.2 18.20.8 20.19.6 24.11.1",
      lacks: "pip pip3",
      users: "node:1000:1000:/home/node:/bin/sh",
      folders: "/home/node",
      files: entrypoint("node"),
      command: ["node"],
    }),
    python: language("python python3 pip pip3", "3.13.9", "PYTHON_VERSION", {
      hasBuildTools: true,
      bookwormSince: "3.7",
      releases: "3.9.25 3.10.19 3.11.14 3.12.12",
      lacks: "node npm",
      command: ["python3"],
    }),
    ruby: language("ruby gem bundle rake irb", "3.4.7", "RUBY_VERSION", { hasBuildTools: true, bookwormSince: "3.1" }),
    rust: language("cargo rustc rustup gcc", "1.91.1", "RUST_VERSION", { hasBuildTools: true, bookwormSince: "1.70" }),
    golang: language("go gofmt", "1.25.4", "GOLANG_VERSION", {
      hasBuildTools: true,
      bookwormSince: "1.19",
      folders: "/go/src /go/bin",
      env: "GOPATH=/go",
    }),
    php,
    wordpress: php,
    "eclipse-temurin": java,
    maven: { ...java, programs: `${java.programs} mvn git` },
    gradle: service("gradle:1000:1000:/home/gradle", "gradle java", { folders: "/home/gradle" }),

    nginx,
    "nginxinc/nginx-unprivileged": {
      ...nginx,
      origin: "nginx",
      user: "nginx",
      folders: "/var/cache/nginx /etc/nginx /etc/nginx/conf.d",
      files: unprivilegedNginxFiles,
      entrypoint: "/docker-entrypoint.sh",
      command: ["/docker-entrypoint.sh", "nginx", "-g", "daemon off;"],
    },
    httpd: {
      version: ["2.4.65", "HTTPD_VERSION"],
      programs: "httpd httpd-foreground apachectl htpasswd",
      files: { "/usr/local/apache2/conf/httpd.conf": 'Listen 80\nDocumentRoot "/usr/local/apache2/htdocs"\n' },
      command: ["httpd-foreground"],
      env: "HTTPD_PREFIX=/usr/local/apache2",
      alpine: { users: "www-data:82" },
    },
    redis: {
      version: ["8.2.3", "REDIS_VERSION"],
      programs: "redis-server redis-cli redis-sentinel redis-benchmark gosu",
      bookwormSince: "6",
      users: "redis:999",
      folders: "/data",
      files: entrypoint("redis-server"),
      alpine: { users: "redis:999:1000" },
    },
    postgres,
    ...Object.fromEntries(
      builtOnPostgres.map((name) => [
        name,
        {
          ...postgres,
          origin: "postgres",
          entrypoint: "docker-entrypoint.sh",
          distribution: name.startsWith("timescale/") ? "alpine" : "debian",
        },
      ]),
    ),
    mysql,
    mariadb: {
      ...mysql,
      distribution: "ubuntu",
      version: ["12.1.2", "MARIADB_VERSION"],
      programs: `${mysql.programs} mariadbd /usr/bin/mariadb /usr/bin/mariadb-admin /usr/bin/mariadb-dump`,
      files: {
        ...entrypoint("mariadbd"),
        "/usr/local/bin/healthcheck.sh": "#!/bin/sh\nexec mariadb-admin ping > /dev/null 2>&1\n",
      },
    },
    mongo: {
      distribution: "ubuntu",
      version: ["8.2.2", "MONGO_VERSION"],
      programs:
        "/usr/bin/mongod /usr/bin/mongosh /usr/bin/mongo /usr/bin/mongodump /usr/bin/mongorestore /usr/bin/mongoimport gosu",
      users: "mongodb:999:999:/data/db",
      folders: "/data/db /data/configdb /docker-entrypoint-initdb.d",
      files: entrypoint("mongod"),
      command: ["mongod"],
    },
    rabbitmq: service("rabbitmq:999:999:/var/lib/rabbitmq", "rabbitmq-server rabbitmqctl rabbitmq-diagnostics", {
      folders: "/var/lib/rabbitmq /etc/rabbitmq",
      command: ["rabbitmq-server"],
    }),
    memcached: service("memcache:11211", "memcached"),
    haproxy: service("haproxy:99", "haproxy", { folders: "/usr/local/etc/haproxy" }),
    elasticsearch: service("elasticsearch:1000", "elasticsearch"),
    "valkey/valkey": service("valkey:999", "valkey-server valkey-cli redis-cli", { folders: "/data" }),
    "grafana/grafana": service("grafana:472:0", "grafana", { folders: "/var/lib/grafana", user: "grafana" }),
    "jenkins/jenkins": service("jenkins:1000:1000:/var/jenkins_home", "java", {
      folders: "/var/jenkins_home",
      user: "jenkins",
    }),
    "oven/bun": service("bun:1000:1000:/home/bun", "bun", { folders: "/home/bun" }),
    "mcr.microsoft.com/dotnet/aspnet": service("app:1654", "dotnet", { env: "APP_UID=1654" }),

    ...Object.fromEntries(
      [18, 20, 22, 24].map((major) => [`gcr.io/distroless/nodejs${major}-debian12`, distroless(major)]),
    ),
    ...Object.fromEntries(
      ["static", "base", "cc"]
        .flatMap((name) => ["", "-debian11", "-debian12", "-debian13"].map((release) => name + release))
        .map((name) => [`gcr.io/distroless/${name}`, { distribution: "distroless" } as const]),
    ),
    "curlimages/curl": {
      user: "curl_user",
      users: "curl_user:100:101:/home/curl_user",
      folders: "/home/curl_user",
      distribution: "alpine",
      programs: "/usr/bin/curl",
      entrypoint: "/entrypoint.sh",
      files: {
        "/entrypoint.sh":
          '#!/bin/sh\ncase "$1" in -*) set -- curl "$@" ;; esac\ncommand -v "$1" > /dev/null || set -- curl "$@"\nexec "$@"\n',
      },
    },

    "jpetazzo/clock": { distribution: "busybox", command: ["/bin/sh", "-c", "while date; do sleep 1; done"] },
    "estesp/hogit": { distribution: "busybox", programs: "/hogit" },
    "progrium/stress": { distribution: "ubuntu", programs: "/usr/bin/stress" },
    "polinux/stress": { distribution: "alpine", programs: "stress bash" },
    "testcontainers/ryuk": { distribution: "alpine", programs: "/bin/ryuk", command: ["/bin/ryuk"] },
    "justincormack/nsenter1": { distribution: "busybox", command: ["nsenter", "-t", "1", "-m", "-u", "sh"] },
  }),
)

/** The repository whose server an image has: its own, unless it is built on an official one. */
export function originOf(reference: string): string {
  const repository = repositoryOf(reference)
  return imageTable.get(repository)?.origin ?? repository
}
