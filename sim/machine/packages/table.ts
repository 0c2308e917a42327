import type { FileSystem } from "../files/file-system.ts"

/** What a package of apt, apk or dnf brings. */
export interface Package {
  /** In /usr/bin, unless they have a path. */
  readonly programs: ReadonlyArray<string>
  readonly user?: string | undefined
}

/** Packages that bring the program of their name, and no other that matters. */
const plain =
  "curl wget git vim nano jq yq bc dos2unix make unzip zip less tree htop sudo gosu su-exec dumb-init stress stress-ng openssl " +
  "rsync socat strace tcpdump traceroute telnet figlet file lsof tar gzip grep sed yarn busybox tmux"

/** Names of packages, their programs, and the user that they add. */
const rows: ReadonlyArray<readonly [names: string, programs: string, user?: string]> = [
  ...plain.split(" ").map((name) => [name, name] as const),
  ["tzdata coreutils findutils apt-transport-https apt-utils linux-headers gcompat", ""],
  ["bash", "/bin/bash"],
  ["gcc", "gcc cc"],
  ["g++ gcc-c++", "g++ gcc cc"],
  ["cron", "/usr/sbin/cron crontab"],
  ["cronie dcron", "/usr/sbin/crond crontab"],
  ["tini", "tini /sbin/tini"],
  ["ca-certificates", "update-ca-certificates openssl"],
  ["iputils-ping iputils inetutils-ping", "ping /bin/ping"],
  ["iproute2 iproute", "ip ss"],
  ["net-tools", "netstat ifconfig route"],
  ["netcat netcat-openbsd netcat-traditional ncat nmap-ncat", "nc netcat"],
  ["procps procps-ng", "ps free top uptime kill pgrep pkill watch"],
  ["psmisc", "killall pstree"],
  ["dnsutils bind-tools bind-utils bind9-dnsutils", "nslookup dig host"],
  ["gettext gettext-base gettext-envsubst envsubst", "envsubst"],
  ["shadow shadow-utils passwd", "useradd groupadd usermod groupmod"],
  ["util-linux", "nsenter"],
  ["busybox-extras", "httpd telnet"],
  ["gnupg gnupg2", "gpg"],
  ["build-essential build-base", "gcc g++ cc make"],
  ["nodejs nodejs-current", "node nodejs"],
  ["npm nodejs-npm", "node npm npx"],
  ["python3", "python3"],
  ["python python-is-python3", "python python3"],
  ["python3-pip py3-pip py-pip python-pip", "python python3 pip pip3"],
  ["redis-tools", "redis-cli"],
  ["redis redis-server", "redis-cli redis-server", "redis"],
  ["postgresql-client", "psql pg_isready pg_dump createdb dropdb"],
  ["postgresql", "postgres psql pg_isready pg_dump pg_ctl initdb", "postgres"],
  ["mysql-client default-mysql-client mariadb-client", "mysql mysqladmin mysqldump mariadb mariadb-admin"],
  ["mysql mysql-server mariadb mariadb-server", "mysqld mysqld_safe mysql mysqladmin mariadb", "mysql"],
  ["nginx nginx-light nginx-full nginx-extras", "/usr/sbin/nginx", "nginx"],
  ["apache2", "/usr/sbin/apache2 /usr/sbin/apache2ctl /usr/sbin/apachectl /usr/sbin/httpd a2enmod a2ensite", "apache"],
  ["apache2-utils httpd-tools", "htpasswd ab"],
  ["haproxy", "haproxy", "haproxy"],
  ["memcached", "memcached", "memcached"],
]

export const packageTable: ReadonlyMap<string, Package> = new Map(
  rows.flatMap(([names, programs, user]) =>
    names.split(" ").map((name) => [name, { programs: programs.split(" ").filter(Boolean), user }] as const),
  ),
)

/** Undefined: what it brings is not known. */
export const packageOf = (name: string): Package | undefined =>
  packageTable.get(name) ??
  packageTable.get(name.replace(/-?\d+(?=$|-)/, "")) ??
  (/^lib(?!reoffice|.*-(bin|tools|utils)$)|^fonts?-|-dev(el)?$/.test(name) ? { programs: [] } : undefined)

/** Has the name of each package that was installed, on a line of its own. */
export const installedPath = "/var/lib/installed-packages"

export function installedPackages(files: FileSystem): ReadonlyArray<string> {
  const entry = files.find(installedPath)
  return entry?.type === "file" ? entry.data.split("\n").filter(Boolean) : []
}

/** Whether something was installed that may have brought any program, as pip does in its turn. */
export const hasUnknownPackages = (files: FileSystem): boolean =>
  installedPackages(files).some((name) => packageOf(name)?.programs.includes("pip") ?? true)
