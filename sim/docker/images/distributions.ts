import { applets, coreutils } from "../files/image-files.ts"

/** The operating system that an image is built on. Lists are words, separated by blanks. */
export interface Distribution {
  /** The distribution's ID in /etc/os-release, or "" if it has no such file. */
  readonly id: string
  readonly name: string
  /** Version numbers by code name. The first one applies if an image's tag names no release. */
  readonly releases: Readonly<Record<string, string>>
  readonly shell: string
  /** The distribution's programs, by folder. */
  readonly programs: Readonly<Record<string, string>>
  /**
   * The distribution's users as "name:uid:gid:home". The group is the user's own unless one of `groups` has its number.
   */
  readonly users: string
  /** The distribution's groups as "name:gid". */
  readonly groups: string
}

const common = "shuf nice ionice run-parts mkfifo flock getopt logger comm"
const busybox = `${applets.join(" ")} ${common} arch netstat nsenter ifconfig clear dos2unix unix2dos usleep watch crond crontab bc dc xxd cal sysctl unzip vi traceroute deluser delgroup passwd route`
const gnu = `${coreutils} ${common} stdbuf getconf rev join arch dash nsenter clear usermod groupmod userdel groupdel passwd chpasswd localedef perl numfmt base32 cksum sha224sum sha384sum csplit expand unexpand factor fmt pr tsort`

const debian: Distribution = {
  id: "debian",
  name: "Debian GNU/Linux",
  releases: { bookworm: "12", trixie: "13", bullseye: "11", buster: "10", stretch: "9", jessie: "8" },
  shell: "/bin/bash",
  programs: {
    "/bin": `${gnu} apt-get`,
    "/usr/bin": `${gnu} apt apt-get apt-cache apt-key apt-mark dpkg debconf-set-selections update-alternatives`,
    "/usr/sbin": "adduser addgroup deluser delgroup useradd groupadd dpkg-reconfigure ldconfig service",
  },
  users:
    "daemon:1:1:/usr/sbin bin:2 sys:3 sync:4:65534 games:5:60 man:6:12 lp:7 mail:8 news:9 uucp:10 proxy:13 " +
    "www-data:33:33:/var/www backup:34 list:38 irc:39 _apt:42:65534 nobody:65534",
  groups: "adm:4 tty:5 disk:6 dialout:20 sudo:27 audio:29 shadow:42 video:44 staff:50 users:100 nogroup:65534",
}

const redHat = (id: string, name: string, version: string): Distribution => ({
  id,
  name,
  releases: { latest: version },
  shell: "/bin/bash",
  programs: { "/bin": gnu, "/usr/bin": `${gnu} curl rpm yum dnf microdnf` },
  users: "bin:1 daemon:2 adm:3:4 lp:4:7 mail:8:12 operator:11:0 games:12:100 ftp:14:50 nobody:65534",
  groups: "tty:5 disk:6 wheel:10 users:100",
})

export const distributions = {
  busybox: {
    id: "",
    name: "",
    releases: {},
    shell: "/bin/sh",
    programs: { "/bin": `${busybox} telnet`, "/usr/bin": "env" },
    users: "daemon:1:1:/usr/sbin bin:2 sys:3 sync:4:100 mail:8 www-data:33:33:/var/www operator:37 nobody:65534",
    groups: "adm:4 tty:5 disk:6 wheel:10 staff:50 users:100",
  },
  alpine: {
    id: "alpine",
    name: "Alpine Linux",
    releases: { latest: "3.22.2" },
    shell: "/bin/sh",
    programs: {
      "/bin": busybox,
      "/sbin": "apk ip",
      "/usr/bin": "awk env find getconf head id nc tail test timeout top wget which whoami xargs",
      "/usr/sbin": "adduser addgroup chpasswd crond",
    },
    users:
      "bin:1 daemon:2 lp:4:7 sync:5:0 shutdown:6:0 halt:7:0 mail:8:12 news:9:13 uucp:10:14 cron:16 ftp:21 sshd:22 " +
      "games:35 ntp:123 guest:405:100 nobody:65534:65534:/",
    groups:
      "sys:3 adm:4 tty:5 disk:6 wheel:10 audio:18 dialout:20 video:27 www-data:82 users:100 ping:999 nogroup:65533",
  },
  debian,
  ubuntu: {
    ...debian,
    id: "ubuntu",
    name: "Ubuntu",
    releases: { noble: "24.04", jammy: "22.04", focal: "20.04", bionic: "18.04", xenial: "16.04", trusty: "14.04" },
    programs: { ...debian.programs, "/bin": `${gnu} apt-get ps top free kill pgrep pkill uptime` },
  },
  fedora: redHat("fedora", "Fedora Linux", "43"),
  centos: redHat("centos", "CentOS Linux", "8"),
  rockylinux: redHat("rocky", "Rocky Linux", "9"),
  almalinux: redHat("almalinux", "AlmaLinux", "9"),
  oraclelinux: redHat("ol", "Oracle Linux Server", "9"),
  amazonlinux: redHat("amzn", "Amazon Linux", "2023"),
  distroless: { ...debian, programs: {}, users: "nonroot:65532:65532:/home/nonroot nobody:65534" },
  /** The distribution of an image that is not in the table: Debian, plus other programs that scripts often need. */
  unknown: { ...debian, programs: { ...debian.programs, "/bin": `${busybox} ${gnu} curl pg_isready envsubst apk` } },
} as const satisfies Readonly<Record<string, Distribution>>

/** The distribution that a tag names, such as "20-alpine3.19" or "10-focal". */
export function distributionOfTag(tag: string): Distribution | undefined {
  const words = tag.split("-")
  const { alpine, ubuntu } = distributions
  const all: ReadonlyArray<Distribution> = [debian, ubuntu]
  if (tag.includes("alpine")) return alpine
  if (words[0] === "debug") return { ...distributions.distroless, programs: distributions.busybox.programs }
  return all.find(({ id, releases }) => words.some((word) => word === id || Object.hasOwn(releases, word)))
}
