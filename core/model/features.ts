// What a peer of an earlier release cannot do. The table in docs/guides/upgrading.md is generated from this one.

import { type Offering, offerOf } from "./labels/values/offer.ts"

/**
 * How a peer shows that it has a feature. Released nodes do it in these ways, so a row never changes its own.
 *
 * - `announcement`: the row's name is in `Node.Features`, which only managers see.
 * - `offer`: the row's name is in an engine label, which clients see too.
 * - `release`: by its version alone. Builds of one version may differ, so prefer the two above.
 * - `response`: an older peer lacks a route, or a field in what it sends.
 * - `nothing`: an older peer behaves as it did, and nobody has to know.
 */
type Sign = "announcement" | "offer" | "release" | "response" | "nothing"

export interface FeatureRow {
  /** The first release that has the feature. */
  readonly since: `${number}.${number}.0`
  /** Which nodes or clients need that release, in words for the manual. */
  readonly on: string
  readonly shownBy: Sign
  /** The store format that came with the feature. All managers must have the feature before that format is written. */
  readonly format?: number
  /** What the feature is, in Markdown for the manual. */
  readonly what: string
}

/** The features, oldest first. Nodes send the names of announcements and offers in this order. */
export const features = {
  attachments: { since: "0.2.0", on: "the managers", shownBy: "release", what: "plain containers on overlay networks" },

  history: {
    since: "0.4.0",
    on: "the managers",
    shownBy: "release",
    format: 2,
    what: "`why`, `history`, and a rollback to a revision",
  },
  volumes: {
    since: "0.4.0",
    on: "all nodes",
    shownBy: "announcement",
    format: 3,
    what: "[protected volumes](../reference/volumes.md)",
  },
  "container-keys": {
    since: "0.4.0",
    on: "the managers and the task's node",
    shownBy: "offer",
    what: "the compose keys and restrictions that Docker's swarm ignores",
  },
  hooks: { since: "0.4.0", on: "the managers and the task's node", shownBy: "offer", what: "hooks" },
  "depends-on": {
    since: "0.4.0",
    on: "the managers",
    shownBy: "offer",
    what: "[start order](../reference/compose.md#start-order)",
  },
  "remote-tasks": {
    since: "0.4.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "`exec` and `stats` across nodes",
  },
  backups: { since: "0.4.0", on: "the managers", shownBy: "response", what: "`swarm backup`" },
  restores: { since: "0.4.0", on: "the managers", shownBy: "response", what: "restoring a backup" },
  "source-ports": {
    since: "0.4.0",
    on: "all nodes",
    shownBy: "response",
    what: "more than 4,032 connections through one node",
  },

  marks: { since: "0.5.0", on: "the task's node", shownBy: "announcement", what: "the check of a volume's identity" },
  releases: {
    since: "0.5.0",
    on: "the managers",
    shownBy: "announcement",
    format: 4,
    what: "[releases](deploying.md), `stack history` and `stack rollback`",
  },
  prefetch: {
    since: "0.5.0",
    on: "the task's node",
    shownBy: "announcement",
    what: "pulling before the old task stops",
  },
  "shipped-images": {
    since: "0.5.0",
    on: "the managers and the task's node",
    shownBy: "offer",
    what: "[shipped images](../reference/shipped-images.md)",
  },

  keep: {
    since: "0.6.0",
    on: "all nodes",
    shownBy: "announcement",
    what: "`drydock deploy`, with its kept volumes and its automatic rollback",
  },
  archives: {
    since: "0.6.0",
    on: "the managers and the volume's node",
    shownBy: "announcement",
    what: "`volume export` and `volume import`",
  },
  "compose-commands": {
    since: "0.6.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "`compose` commands on a deployed project",
  },

  hostnames: { since: "0.7.0", on: "the task's node", shownBy: "announcement", what: "kept host names" },
  "disk-reports": { since: "0.7.0", on: "the managers", shownBy: "release", what: "reports of other managers' disks" },
  problems: {
    since: "0.7.0",
    on: "the managers",
    shownBy: "response",
    what: "repair commands for problems, and quoted logs of tasks with secrets",
  },
  "manager-builds": {
    since: "0.7.0",
    on: "the managers",
    shownBy: "response",
    what: "builds that stay on the manager",
  },
  "repeated-seeds": {
    since: "0.7.0",
    on: "the managers",
    shownBy: "nothing",
    what: "a `seed` that is repeated after a failed deploy",
  },
  "file-times": {
    since: "0.7.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "new times for changed project files",
  },
  "missed-lines": {
    since: "0.7.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "a report of the log lines that a slow reader has missed",
  },
  "undone-recoveries": {
    since: "0.7.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "getting anonymous volumes back when you undo a recovery",
  },

  checks: {
    since: "0.8.0",
    on: "the managers, and the node of a watching check",
    shownBy: "offer",
    what: "[checks](checks.md)",
  },
  "rollback-label": {
    since: "0.8.0",
    on: "the managers",
    shownBy: "release",
    what: "the label [`drydock.rollback`](../reference/release-reference.md#jobs-in-a-rollback)",
  },
  "rollback-copies": {
    since: "0.8.0",
    on: "the managers and the task's node",
    shownBy: "announcement",
    what: "the copy before a rollback runs a job",
  },
  "empty-volumes": {
    since: "0.8.0",
    on: "the managers and the task's node",
    shownBy: "response",
    what: "dropping an empty anonymous volume without a question",
  },
  "compressed-layers": {
    since: "0.8.0",
    on: "all nodes",
    shownBy: "announcement",
    format: 5,
    what: "[shipping gzip layers as they are](../reference/shipped-images.md#how-an-image-travels)",
  },
  "cpu-reports": { since: "0.8.0", on: "the managers", shownBy: "release", what: "reports of a lack of CPU" },

  fences: {
    since: "0.9.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "[one writer after `docker restart`](../reference/host-folders.md#restart-or-stop-a-container)",
  },
  "revived-containers": {
    since: "0.9.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "reports of containers that were stopped or started by hand",
  },
  "moved-replicas": {
    since: "0.9.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "`start` and `restart` of a replica that has moved",
  },
  namesakes: {
    since: "0.9.0",
    on: "the managers and the container's node",
    shownBy: "response",
    what: "refusing `docker run -v` on a node where the volume never was",
  },
  "volume-notes": {
    since: "0.9.0",
    on: "the managers",
    shownBy: "response",
    what: "`--path` answers that outlast `down`, and an export's warning about a host folder",
  },
  "run-images": {
    since: "0.9.0",
    on: "the managers",
    shownBy: "release",
    what: "`compose run` with `--build` or `--pull`",
  },
  "optional-paths": {
    since: "0.9.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "starting a project without a missing `/etc/timezone`",
  },
  overlap: {
    since: "0.9.0",
    on: "the managers",
    shownBy: "nothing",
    what: "the label [`drydock.overlap`](../reference/volumes.md#update-without-an-outage)",
  },
  "host-ties": {
    since: "0.9.0",
    on: "the managers",
    shownBy: "nothing",
    what: "keeping a single replica [on its node](../reference/project-reference.md#ports-and-sockets-of-one-host)",
  },
  "health-checks": {
    since: "0.9.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "[health checks that start early, and wait for a restore](../reference/project-reference.md#health-checks)",
  },
  "label-warnings": {
    since: "0.9.0",
    on: "the managers",
    shownBy: "nothing",
    what: "warnings about mistyped [labels](../reference/labels.md)",
  },
  "skipped-scripts": {
    since: "0.9.0",
    on: "the managers",
    shownBy: "nothing",
    what: "`drydock.rollback: skip` on a script that is no job",
  },
  "check-rates": {
    since: "0.9.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "the warning that a check often fails",
  },
  jobs: { since: "0.9.0", on: "the managers", shownBy: "offer", what: "a project's [`jobs`](jobs.md)" },
  patches: {
    since: "0.9.0",
    on: "the managers",
    shownBy: "response",
    what: "[uploading only changed files](../reference/shipped-images.md#how-an-image-travels)",
  },
  forwarding: { since: "0.9.0", on: "the task's node", shownBy: "release", what: "`service forward`" },
  "unhealthy-tasks": {
    since: "0.9.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "keeping new connections from an unhealthy task",
  },
  alerts: {
    since: "0.9.0",
    on: "the managers, and a node whose disk fills up",
    shownBy: "nothing",
    what: "[alerts](alerts.md)",
  },

  "in-place": {
    since: "0.10.0",
    on: "the client, the managers and the checkout's node",
    shownBy: "release",
    what: "[`drydock deploy --in-place`](in-place.md)",
  },
  "removed-projects": {
    since: "0.10.0",
    on: "the managers",
    shownBy: "nothing",
    what: "keeping a database's version after `down`, and a project's data folders in a prune",
  },
  folders: {
    since: "0.10.0",
    on: "the managers and the task's node",
    shownBy: "announcement",
    what: "[starting a service where its host folder has files](../reference/host-folders.md#which-node-gets-a-service-with-a-host-folder)",
  },
  "folder-fences": {
    since: "0.10.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "one writer on a host folder after `docker restart`, and `exec` in a replaced container",
  },
  "first-imports": {
    since: "0.10.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "[waiting for a database's first import](../reference/project-reference.md#health-checks)",
  },
  "full-packets": {
    since: "0.10.0",
    on: "all nodes",
    shownBy: "response",
    what: "published ports that carry [full packets on any path](../reference/networking.md#mtu), and the doctor's test of them",
  },
  "visitor-streams": {
    since: "0.10.0",
    on: "all nodes",
    shownBy: "release",
    what: "separate [limits](../reference/thresholds.md#connections) for visitors and for the cluster's own connections, and faster ones on long links",
  },
  "silent-outages": {
    since: "0.10.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "[problems](../reference/problems.md) for lasting outages, killed processes and a host's network, and scheduled runs that wait for their dependencies",
  },

  "assignment-pages": {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "announcement",
    what: "sending a config, secret or spec [once for all replicas](../reference/thresholds.md#messages-between-nodes) on a node",
  },
  "roll-calls": {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "announcement",
    what: "[confirming a task's survival](../reference/release-reference.md#when-a-task-has-survived) at once, and not with the next heartbeat",
  },
  "slow-links": {
    since: "0.11.0",
    on: "all nodes",
    shownBy: "release",
    what: "heartbeats that pass large messages on a [slow link](../reference/thresholds.md#messages-between-nodes)",
  },
  "folder-facts": {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "[telling a database's folder from a copy, and waiting for an emptied one](../reference/host-folders.md#bind-mounts)",
  },
  "job-sources": {
    since: "0.11.0",
    on: "the client and the managers",
    shownBy: "release",
    what: "running a [changed migration in place](in-place.md#migrations)",
  },
  "pull-ahead": {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "pulls before a drain or a scheduled run",
  },
  "task-kills": {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "release",
    what: "killing a task from the screen",
  },
  processes: {
    since: "0.11.0",
    on: "the managers and the task's node",
    shownBy: "response",
    what: "the processes in `compose top`",
  },

  "lost-tasks": {
    since: "0.12.0",
    on: "the managers and the client's node",
    shownBy: "nothing",
    what: "[connections to a node whose daemon or engine is away](../concepts/routing.md#when-only-a-daemon-or-an-engine-is-away)",
  },
  "second-servers": {
    since: "0.12.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "a database that [waits for a second server](../reference/host-folders.md#keep-a-second-writer-out) at every start, and the share behind an external volume",
  },
  "standalone-servers": {
    since: "0.12.0",
    on: "the managers and the old server's node",
    shownBy: "release",
    what: "waiting for a container on another node that serves a database's [share](../reference/host-folders.md#databases-on-network-storage)",
  },
  "engine-returns": {
    since: "0.12.0",
    on: "the task's node",
    shownBy: "nothing",
    what: "keeping containers and their DNS through a [long restart of Docker](maintenance.md#upgrade-docker-or-reboot-a-host)",
  },

  neighbours: {
    since: "0.13.0",
    on: "the managers and the task's node",
    shownBy: "nothing",
    what: "telling a database's [harmless neighbours](../reference/host-folders.md#containers-at-a-databases-mount-point) from servers, and finding servers [below `/var/lib/postgresql`](../reference/host-folders.md#what-counts-as-a-server)",
  },
  "cut-off-tasks": {
    since: "0.13.0",
    on: "the managers and the client's node",
    shownBy: "nothing",
    what: "resetting connections to a [replaced task with data](../concepts/routing.md#when-only-a-daemon-or-an-engine-is-away)",
  },
} as const satisfies Readonly<Record<string, FeatureRow>>

export type Feature = keyof typeof features

type FeatureWith<Part> = { [Name in Feature]: (typeof features)[Name] extends Part ? Name : never }[Feature]
type ShownBy<S extends Sign> = FeatureWith<{ readonly shownBy: S }>
export type OfferedFeature = ShownBy<"offer">
export type StoredFeature = FeatureWith<{ readonly format: number }>

const allShownBy = <S extends Sign>(sign: S): ReadonlyArray<ShownBy<S>> =>
  Object.entries(features).flatMap(([name, { shownBy }]) => (shownBy === sign ? [name as ShownBy<S>] : []))

/** The features that a node of this release announces. */
export const announcedFeatures = allShownBy("announcement")
export const offeredFeatures = allShownBy("offer")

/**
 * The engine label with the release of Drydock that a node runs. Managers set it from what the node reports on its
 * link.
 */
export const releaseLabel = "drydock.release"

/** A node in the store, or as the Engine API shows it. The API leaves out `Features`. */
interface Peer {
  readonly Features?: ReadonlyArray<string>
  readonly Description?: Offering
}

/** The release that a node ran when it last registered. Unknown for simulated nodes, and under leaders before 0.3.0. */
export const releaseOf = ({ Description }: Peer): string | undefined => Description?.Engine?.Labels?.[releaseLabel]

/** Whether a node has a feature. False if there is no node. */
export function supports(node: Peer | undefined, feature: ShownBy<"announcement" | "offer" | "release">): boolean {
  if (node === undefined) return false
  switch (features[feature].shownBy) {
    case "announcement":
      return node.Features?.includes(feature) ?? false
    case "offer":
      return offerOf(node.Description ?? {}).features.includes(feature)
    case "release":
      return releaseSupports(releaseOf(node), feature)
  }
}

/**
 * Whether a release has a feature. An unknown release counts as new, unless the feature has a store format, because a
 * manager exits if it cannot read one.
 */
export function releaseSupports(release: string | undefined, feature: Feature): boolean {
  const { since, format }: FeatureRow = features[feature]
  const rank = rankOf(release ?? "")
  return Number.isNaN(rank) ? format === undefined : rank >= rankOf(since)
}

/**
 * A number by which releases can be compared, or NaN if the text is not a version. The patch number is ignored, because
 * a patch adds no feature.
 */
function rankOf(release: string): number {
  const [major, minor] = release.split(".")
  return Number(major) * 1e6 + Number(minor)
}

/** The first release with a feature, for messages: "Drydock 0.6.0". */
export const releaseFor = (feature: Feature): string => `Drydock ${features[feature].since}`
