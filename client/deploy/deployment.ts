// What a deploy has found out: before its build, and after it.

import type { StackSpecs } from "../../compose/convert.ts"
import type { FormerImage } from "../../core/model/cluster.ts"
import type { Checkout } from "../../core/model/in-place.ts"
import type { Platform } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { InspectedImage } from "../api/index.ts"
import type { Endpoint, Env } from "../connection/context.ts"
import type { Engine } from "../engine-client.ts"
import type { CliError } from "../errors.ts"
import type { Node } from "../types.ts"
import type { Shipments } from "./adapt.ts"
import type { ClusterRanges } from "./bridge-ranges.ts"
import type { Contents } from "./contents.ts"
import type { ConvertedProject, ProjectOptions } from "./convert.ts"
import type { HeldTags } from "./images/held-tags.ts"
import type { BuildChoices } from "./images/published.ts"
import type { DeployableProject } from "./load.ts"
import type { ShippedFiles } from "./mounts.ts"
import type { Answers, ProjectPath } from "./paths.ts"
import type { Umasks } from "./umask.ts"

export interface PlannedDeployment extends Omit<ProjectOptions, "shipped">, PlannedPaths {
  readonly volumes: ReadonlyArray<ShownVolume>
  /** The anonymous volumes that it drops without a question. */
  readonly empty: ReadonlyArray<ShownVolume>
  /** The answers in the options, and those to questions. */
  readonly flagged: Answers
  readonly loaded: DeployableProject
  /** Where the project has run in place before this deploy. */
  readonly formerCheckout: Checkout | undefined
  readonly nodes: ReadonlyArray<Node>
  readonly deployed: ReadonlyArray<ServiceSpec>
  /** The stack's last release when the deploy began. */
  readonly after: number
  /** One of its releases has been good. */
  readonly hasWorked: boolean
  readonly images: ImageSources
  readonly builds: BuildChoices
  readonly ranges: ClusterRanges
  /** The services to deploy. */
  readonly selected: ReadonlyArray<string>
  /** The names of the deployed jobs that this deploy pauses, because the files no longer have them. */
  readonly retired: ReadonlyArray<string>
  readonly umasks: Umasks
  readonly formerImages: ReadonlyArray<FormerImage>
  /** Secrets that only builds use, and that release 0.5.0 has stored in the cluster. */
  readonly leakedSecrets: ReadonlyArray<string>
  /** In place: the label with the digests of their files, by the names of jobs. */
  readonly jobSources: ReadonlyMap<string, string>
  /** With placeholders for what is not built yet. */
  readonly draft: StackSpecs
  readonly ignored: ConvertedProject["ignored"]
}

export interface Deployment extends PlannedDeployment {
  readonly held: HeldTags
  /** By the names of the databases that first start on existing data. */
  readonly firstVersions: ReadonlyMap<string, FirstVersion>
}

export interface FirstVersion {
  /** With its digest. Absent if the version is unknown. */
  readonly image?: string
  /** For the plan: where the version is from, or why it is unknown. */
  readonly source: string
}

/** What it takes to build and ship the images. */
export type ImagePlan = Pick<Deployment, "loaded" | "namespace" | "selected" | "deployed" | "images" | "umasks">

export interface BuiltDeployment extends Deployment {
  readonly shipped: Shipments
  /** By service: the images that the builder has. */
  readonly inspected: ReadonlyMap<string, InspectedImage>
  readonly specs: StackSpecs
  /** Only in a dry run, which goes on with placeholders for the images that it would build. */
  readonly failure: CliError | undefined
}

export interface PlannedPaths {
  /** Those that the selected services mount. */
  readonly paths: ReadonlyArray<ProjectPath>
  readonly otherPaths: ReadonlyArray<ProjectPath>
  /** What has to be uploaded, by the name of the path. */
  readonly contents: ReadonlyMap<string, Contents>
  /** Volumes that an earlier deploy has seeded. They keep their image, so their services do not restart. */
  readonly seeds: ReadonlyMap<string, ShippedFiles>
  /** Volumes whose data is lost, and that get a new seed, by the name of the path. */
  readonly lostVolumes: ReadonlyMap<string, string>
}

export interface Builder extends Endpoint {
  readonly engine: Engine
  /** Names its docker context, if it has one. */
  readonly env: Env
}

export interface ImageSources {
  /** Undefined: the manager's engine. */
  readonly builder: Builder | undefined
  /** For each service whose image is shipped. */
  readonly platforms: ReadonlyMap<string, Platform>
  /** Those of them whose image is not built, but exists only in the builder. */
  readonly unpublished: ReadonlyArray<string>
  /** By service: what the builder has of an image whose registry did not answer. */
  readonly copies: ReadonlyMap<string, BuilderCopy>
  /** By service: such a copy that an earlier deploy has shipped, and that stays. */
  readonly kept: ReadonlyMap<string, string>
}

export interface BuilderCopy {
  readonly tag: string
  readonly image: InspectedImage
  /** The error of the lookup. */
  readonly reason: string
}
