import { capabilityNames } from "../../docker/engine/containers/capabilities.ts"
import { applets, coreutils } from "../../docker/files/image-files.ts"
import { signalNames } from "../../docker/kernel/signals.ts"

// The words that a link may have, whoever has written them. Add no word that people would choose as a password for its meaning.

/** The commands, settings and labels of Docker and Drydock, and the fixed values of their requests. */
const docker = `
  action active add addr address addresses alias all allow amd64 anonymous any api append arch arg arm64 as attach
  attachable attaching auto autolock availability awslogs backup base batch bind binding bridge build builder buildkit
  cache cancel cap capacity cdi cfssl check checkout checks closed cluster cmd com commit compat32 complete completed
  completion compose compute config configs connect constraint container containerd containers context continue copied
  copy cpu cpus crash create created custom daemon daily data default delay delegated demote depends deploy deployed
  desired detach device devices digest dir disabled disconnect disconnected disk display dns dnsrr docker dockerfile
  down drain driver drop drydock duplicate early election empty enable enabled end endpoint engine entrypoint
  environment error events every exec exit exited exits explain export expose external fail failed failing failover
  failure feature features file files finish first fluentd folder follow forbid forget format from full gelf global
  good gpu gpus graphics hang hangs hash heal health healthcheck healthy heartbeat history home hooks host hourly
  hyperv icc id ifname ignore ignored image images import info ingress inhibit init inspect internal invalid io ip
  ipam ipv4 ipv6 ipvlan isolate job jobs join journald json keep kind label labels latest layers leader leave limit
  linux list load local log logs loopback low machine macvlan manager managers masquerade max may memlock memory
  migrate migrated migration min mode monthly mounted move moved mtu name named names namespace nat network networks
  next no node nodes nodev noexec nofile none nop nosuid npipe null number nvidia off on onbuild once one oneoff oom
  optional order os overlap overlay owner path paths pause paused per place placement platform plugin policy port
  ports post pre private privileged problem process project promote protocol prune publish pull pulled push queue
  quiet raft random ready rebalance recover registry rehearsal rehearse rehearsed release remove rename replace
  replica replicas replicated report request rerun restart resume retired ro role rollback rotate routes rprivate
  rshared rslave rules run runc running runtime runtimes rw save scale schedule scheduler scratch sctp secret secrets
  serial service services sha256 share shareable shared shutdown silent size skip slave slot slow slug snapshot source
  sources space splunk spread stack stale standby start started state stats status stay stop stopped stopsignal
  succeeded successfully swarm swarmkit syslog system tag task tasks tcp timeout tmpfs together token triggers type
  udp umask unconfined unhealthy unknown unless unlock unpause up update use user userns utility version video vip
  volume volumes vote vxlanid wait watch weekly why workdir worker workers working x86 yearly z`

/** The fixed words of templates, security options and schedules. */
const settings = `
  always apparmor architecture cgroups new seccomp systempaths writable
  jan feb mar apr jun jul aug sep oct nov dec mon tue wed thu fri sat sun`

/** Programs that images have besides busybox's, the words of their commands, and those of the shell. */
const programs = `
  admincommand allkeys alter amqp and apache2 apk appendonly apt auth bash begin break bun bundle by caddy cargo case cd
  celery cli command commit console const count createdb createuser cron crond crontab curl cypher daemonize database
  databases def del delete deno diagnostics dig do done dotnet dump elif else entrypoints envsubst esac eval exists
  exporter fi for fpm function get git go gosu grant gunicorn haproxy head htpasswd http https identified if in incr
  index infinity insert int integer into is isready java jdbc jq key let like listen loadbalancer localhost lpush make
  mariadb mariadbd memcached middlewares mongo mongod mongodb mongosh mysql mysqladmin mysqld mysqldump netstat nginx
  not npm npx on openssl options or patch perl pg pgbouncer pgrep php ping pip pip3 pipefail pnpm pong postgres
  postgresql prefix primary print privileges prometheus providers psql put python python3 quit rabbitmq rabbitmqctl
  rails read redis replicaof require requirepass return routers rpop rpush rsync ruby rule select serial server set
  shell shift show smtp socat spider sqlcmd sqlite3 ssh ssl sslmode sudo table text then tini tls to traefik trap unix
  unset until uvicorn valkey values var varchar websecure where while with ws wss yarn
  everysec lfu lru md5 noeviction scram sha urllib urlopen verbose volatile`

/** Common values, and the parts of common paths and variable names. */
const values = `
  app application back bin body central cert certs conf content css db debug dev development disable dist east en etc
  eu example false front gid hdd healthz hello htdocs htm html include initdb interval js lang lc level lib live
  localtime lock main md method metrics mnt modules net nobody north notice ok opt org out package pass password pem
  pgdata pgdatabase pghost pgpassword pgport pguser pid plain proc prod production public py readonly readyz region
  root sbin site sock south sql src srv ssd staging static stderr stdin stdout sys term test tier timezone tmp toml
  trace true trust txt tz uid urandom uri url us username usr utc utf utf8 value warn warning web west world www xml
  xterm xvda yaml yml zero zone`

const capabilityWords = capabilityNames.flatMap((name) => name.split("_"))
const signalWords = signalNames.flatMap((name) => [name, `SIG${name}`])

const vocabulary: ReadonlySet<string> = new Set(
  [docker, settings, programs, values, coreutils, ...applets, ...capabilityWords, ...signalWords].flatMap(
    (text) => text.toLowerCase().match(/[a-z\d]+/g) ?? [],
  ),
)

/** Matches a letter, a host's default name, and a number of up to five digits, also as a version or with units: `1m30s`. */
const small = /^([A-Za-z]|(manager|worker|node)\d{1,4}|v?\d{1,5}|(\d{1,5}([num]s|[smhd]|[bkmgKMG]i?[bB]?)){1,3})$/

/** Whether a word is harmless wherever it stands. One of the vocabulary may be in capitals, or begin with one. */
export const isCommonWord = (word: string): boolean =>
  small.test(word) || (vocabulary.has(word.toLowerCase()) && /^([A-Z]?[a-z\d]*|[A-Z\d]+)$/.test(word))
