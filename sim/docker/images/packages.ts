import type { FileSystem } from "../files/file-system.ts"

/** What a package of apt, apk or dnf installs. */
export interface Package {
  /** The package's programs, which are in /usr/bin unless they have a path. */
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
  ["shadow shadow-utils passwd", "useradd groupadd usermod groupmod userdel groupdel"],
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

const zones = (area: string, cities: string): ReadonlyArray<string> =>
  cities.split(" ").map((city) => `/usr/share/zoneinfo/${area}${city}`)

/** Files that Dockerfiles copy or edit after they have installed a package. They are empty; what ends with a slash is a folder. */
export const packageFiles: ReadonlyMap<string, ReadonlyArray<string>> = new Map<string, ReadonlyArray<string>>([
  [
    "tzdata",
    [
      ...zones("", "UTC GMT Etc/UTC"),
      ...zones("Africa/", "Cairo Johannesburg Lagos Nairobi"),
      ...zones(
        "America/",
        "Argentina/Buenos_Aires Bogota Chicago Denver Lima Los_Angeles Mexico_City New_York Santiago Sao_Paulo Toronto Vancouver",
      ),
      ...zones(
        "Asia/",
        "Bangkok Dhaka Dubai Ho_Chi_Minh Hong_Kong Jakarta Jerusalem Karachi Kolkata Manila Seoul Shanghai Singapore Taipei Tehran Tokyo",
      ),
      ...zones("Australia/", "Melbourne Sydney"),
      ...zones(
        "Europe/",
        "Amsterdam Berlin Brussels Dublin Helsinki Istanbul Kyiv Lisbon London Madrid Moscow Oslo Paris Prague Rome Stockholm Vienna Warsaw Zurich",
      ),
      ...zones("Pacific/", "Auckland"),
    ],
  ],
  ["locales", ["/etc/locale.gen", "/etc/default/locale"]],
  ["cron", ["/etc/cron.d/", "/etc/cron.daily/", "/etc/crontab", "/var/spool/cron/crontabs/"]],
  ["sudo", ["/etc/sudoers", "/etc/sudoers.d/"]],
  ["ca-certificates", ["/etc/ssl/certs/ca-certificates.crt", "/usr/local/share/ca-certificates/"]],
  ["supervisor", ["/etc/supervisor/supervisord.conf", "/etc/supervisor/conf.d/", "/var/log/supervisor/"]],
  [
    "apache2",
    [
      "/etc/apache2/apache2.conf",
      "/etc/apache2/httpd.conf",
      "/etc/apache2/ports.conf",
      "/etc/apache2/sites-available/000-default.conf",
      "/var/www/html/",
    ],
  ],
  ...["openssh", "openssh-server"].map((name) => [name, ["/etc/ssh/sshd_config", "/etc/pam.d/sshd"]] as const),
])

/** A package by its name, or undefined if its contents are not known. */
export const packageOf = (name: string): Package | undefined =>
  packageTable.get(name) ??
  packageTable.get(name.replace(/-?\d+(?=$|-)/, "")) ??
  (/^lib(?!reoffice|.*-(bin|tools|utils)$)|^fonts?-|-dev(el)?$/.test(name) ? { programs: [] } : undefined)

/** The file with the code name of an image's release, if that is certain. */
export const releasePath = "/var/lib/package-release"

/** The file with the name of each installed package, on a line of its own. */
export const installedPath = "/var/lib/installed-packages"

export function installedPackages(files: FileSystem): ReadonlyArray<string> {
  const entry = files.find(installedPath)
  return entry?.type === "file" ? entry.data.split("\n").filter(Boolean) : []
}

/**
 * Whether a package was installed that may have brought any program: an unknown one, or one with pip, which can install
 * more.
 */
export const hasUnknownPackages = (files: FileSystem): boolean =>
  installedPackages(files).some((name) => packageOf(name)?.programs.includes("pip") ?? true)
