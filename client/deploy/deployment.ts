// What a deploy has found out: before its build, and after it.

import type { StackSpecs } from "../../compose/convert.ts"
import type { FormerImage } from "../../core/model/cluster.ts"
import type { Checkout } from "../../core/model/in-place.ts"
import type { Platform } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { UsedVariables } from "../../core/model/stack.ts"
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
  /** The empty anonymous volumes, which the deploy drops without asking. */
  readonly empty: ReadonlyArray<ShownVolume>
  /** The user's answers, from the options and from interactive questions. */
  readonly flagged: Answers
  readonly loaded: DeployableProject
  /** Where the project has run in place before this deploy. */
  readonly formerCheckout: Checkout | undefined
  readonly nodes: ReadonlyArray<Node>
  readonly deployed: ReadonlyArray<ServiceSpec>
  /** The stack's last release when the deploy began. */
  readonly after: number
  /** Whether one of the stack's releases has worked. */
  readonly hasWorked: boolean
  readonly variables: UsedVariables | undefined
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
  /** For a project in place, the label with the digests of each job's files, by the job's name. */
  readonly jobSources: ReadonlyMap<string, string>
  /** The specs, with placeholders for what is not built yet. */
  readonly draft: StackSpecs
  readonly ignored: ConvertedProject["ignored"]
}

export interface Deployment extends PlannedDeployment {
  readonly held: HeldTags
  /** For each database that is new but finds existing data, the version that last opened that data, by service name. */
  readonly firstVersions: ReadonlyMap<string, FirstVersion>
}

export interface FirstVersion {
  /** The image with its digest. Absent if the version is unknown. */
  readonly image?: string
  /** Where the version is from, or why it is unknown. The plan shows this. */
  readonly source: string
}

/** The parts of a deployment that are needed to build and ship its images. */
export type ImagePlan = Pick<Deployment, "loaded" | "namespace" | "selected" | "deployed" | "images" | "umasks">

export interface BuiltDeployment extends Deployment {
  readonly shipped: Shipments
  /** The images that the builder has, by service. */
  readonly inspected: ReadonlyMap<string, InspectedImage>
  readonly specs: StackSpecs
  /** The failure of the build. It is only set in a dry run, which continues with placeholders for the images. */
  readonly failure: CliError | undefined
}

export interface PlannedPaths {
  /** The paths that the selected services mount. */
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
  /** The environment for the builder, which names its docker context if it has one. */
  readonly env: Env
}

export interface ImageSources {
  /** The engine that builds the images, or undefined if the manager's engine does. */
  readonly builder: Builder | undefined
  /** The platform of each service whose image is shipped. */
  readonly platforms: ReadonlyMap<string, Platform>
  /** The services whose shipped image is not built, but exists only in the builder. */
  readonly unpublished: ReadonlyArray<string>
  /** The builder's copies of images whose registry did not answer, by service. */
  readonly copies: ReadonlyMap<string, BuilderCopy>
  /** The names of the images that an earlier deploy has shipped and that this one keeps, by service. */
  readonly kept: ReadonlyMap<string, string>
}

export interface BuilderCopy {
  readonly tag: string
  readonly image: InspectedImage
  /** The error of the lookup. */
  readonly reason: string
}
