import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process } from "../../docker/kernel/process.ts"
import { refuse, warn } from "./refusal.ts"

/**
 * The options that a tool implements, or that change nothing here: letters, then the long names that `long-options.ts` gives no letter.
 * A tool without a row has none.
 */
const table: Readonly<Record<string, string>> = {
  "cat less more": "nbuAvetETs",
  head: "ncqvz",
  tail: "ncqvfFsz retry sleep-interval",
  wc: "lwcmL",
  sort: "nrfhVgtkosubcCzTSmRMdi parallel",
  uniq: "cduifswzD",
  cut: "fcbdsnz complement output-delimiter",
  tr: "cCdst",
  seq: "swf",
  tee: "aip output-error",
  nl: "bwsvin",
  fold: "wbs",
  tac: "s",
  paste: "dsz",
  split: "blnad numeric-suffixes additional-suffix verbose",
  cmp: "sn",
  comm: "123 nocheck-order",
  diff: "quUaNrwbBiZsxLd color unified strip-trailing-cr normal",
  base64: "dwi",
  "md5sum sha1sum sha256sum sha512sum": "csbtwz strict quiet warn ignore-missing tag",
  "grep egrep fgrep":
    "EFPGefiwxrRHhmABCvnqlLcosaIUzZbdD label no-group-separator color colour include exclude exclude-dir line-buffered binary-files",
  sed: "nErisuzbc sandbox follow-symlinks",
  jq: "nRrjcsSefaMb args jsonargs indent tab from-file null-input raw-input raw-output join-output compact-output slurp sort-keys exit-status ascii-output monochrome-output unbuffered",
  ls: "1aAdlhnrRtSFpLwkHNqgomvIcu sort color",
  du: "sdhackxmbBLHDPl0 apparent-size exclude",
  stat: "cLf printf",
  basename: "asz",
  readlink: "femnsqvz",
  truncate: "scr",
  xargs:
    "0IdnLrtPsxaE null replace delimiter max-args max-lines no-run-if-empty verbose max-procs max-chars exit arg-file eof",
  od: "AtjNwvcbxdois",
  hexdump: "Ccensv",
  xxd: "prlscgu",
  mkdir: "pmv",
  rmdir: "p ignore-fail-on-non-empty",
  rm: "rRfdv",
  cp: "rRafpvnutTLPds parents",
  mv: "fvnutT",
  ln: "sfnrT",
  install: "cdDmogt",
  "chmod chown chgrp": "Rf reference",
  touch: "cdrtam",
  mktemp: "dupqt tmpdir suffix",
  "realpath dirname": "emqz relative-to",
  df: "hPTBkm output",
  tar: "cxtfCzvOTXhkpo exclude strip-components no-same-owner same-owner preserve-permissions numeric-owner overwrite",
  "gzip gunzip zcat": "dcktfnq123456789 best fast",
  date: "udrsRI rfc-3339",
  id: "ugGnr",
  uname: "asnrvmo",
  hostname: "iIsf",
  nproc: " all",
  free: "hmk",
  envsubst: "v variables",
  su: "csl login",
  timeout: "s signal preserve-status foreground",
  "pgrep pkill pidof killall": "fxalcq signal",
  ps: "oeAafuxw",
  top: "ndb",
  ip: "4",
  ifconfig: "a",
  nsenter: "tmuanip target mount uts all net ipc pid",
  "mount umount": "to bind",
  shuf: "ieno input-range echo head-count output",
  watch: "nt interval",
  sysctl: "nwp",
  "nice ionice stdbuf": "ncioe",
  "cron crond": "fblLdc",
  crontab: "ulre",
  htpasswd: "BbcniC",
  "stress stress-ng": "cimdtq cpu io vm hdd timeout vm-bytes vm-hang vm-keep quiet",
  "useradd adduser":
    "ugGscdhmMHDSro uid gid groups shell gecos comment ingroup group home home-dir system create-home no-create-home disabled-password disabled-login no-log-init non-unique quiet",
  "groupadd addgroup groupmod": "gSrfon gid system force non-unique quiet",
  usermod: "ugGsdlao uid gid groups shell home append non-unique",
  "userdel deluser": "rf remove remove-home",
  "apt apt-get add-apt-repository apt-add-repository":
    "yqoUf yes assume-yes quiet update no-install-recommends no-install-suggests auto-remove purge fix-missing",
  apk: "tqUuX virtual no-cache update update-cache upgrade quiet no-progress no-network purge repository",
  "yum dnf microdnf": "yq assumeyes setopt nodocs enablerepo",
  curl: "oOHdXmuAbFTwDGIiLsSfvk4N# output remote-name header data data-raw data-binary data-urlencode json request max-time connect-timeout user user-agent cookie url retry retry-delay retry-connrefused retry-all-errors write-out unix-socket form upload-file dump-header get head include location silent show-error fail fail-with-body verbose insecure noproxy no-progress-meter compressed",
  wget: "OTPqSt4 output-document timeout tries header post-data quiet server-response spider no-verbose no-check-certificate",
  "nc netcat": "lpkvzwnN4",
  ping: "cWwiqn4",
  "netstat ss": "latn4",
  "redis-cli valkey-cli": "hpaune pass user pattern scan raw no-raw no-auth-warning",
  pg_isready: "hpdUtq host port dbname username timeout quiet",
  psql: "hpdUcfvFtAqlwX host port dbname username command file set tuples-only no-align quiet list no-password no-psqlrc",
  "pg_dump pg_dumpall": "hpdUwOf host port dbname username no-password no-owner file",
  "createdb dropdb createuser": "hpdUwO host port dbname username no-password no-owner",
  "mysql mysqladmin mysqldump mariadb mariadb-admin mariadb-dump":
    "hPuDeSNsBtf host port user password database execute protocol socket skip-column-names silent batch table force single-transaction default-character-set",
  "mongosh mongo": "upf file eval host port username password authenticationDatabase quiet norc",
  "nginx nginx-debug": "cegstTqvVh",
  "httpd httpd-foreground apachectl apache2ctl": "phfvVtD",
}

const byTool: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  Object.entries(table).flatMap(([tools, row]) => {
    const [letters = "", ...names] = row.split(" ")
    return tools.split(" ").map((name) => [name, new Set([...letters, ...names])] as const)
  }),
)

/** Installers, servers and probes. Most of their options do not change what a build or a health check does next, so they warn and go on. */
const lenient =
  /^(ap[tk]|add|yum|(micro)?dnf|(user|group)(add|mod|del)|del|curl|wget|nginx|httpd|apache|cron|stress|ch(own|mod|grp)|install|\w+-?admin|pg_isready|mongo|(ls|ln|ps|tar|netstat|ss)$)/

/** Refuses an option that a tool does not implement: its answer would be wrong. Errors: NotSimulated. */
export function checkOptions(process: Process, { options }: CommandLine): void {
  const report = lenient.test(process.name) ? warn : refuse
  for (const option of options.keys())
    if (!byTool.get(process.name)?.has(option)) report(process, `the option ${option.length > 1 ? "--" : "-"}${option}`)
}
