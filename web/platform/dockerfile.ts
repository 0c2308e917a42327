import type * as Dockerfile from "../../sim/docker/api/build/dockerfile.ts"
import { later } from "./later.ts"

/** As `sim/docker/api/build/dockerfile.ts` has it, which is loaded later. */
export const parseInstructions: typeof Dockerfile.parseInstructions = (text, file) =>
  later().dockerfile.parseInstructions(text, file)
export const parseDockerfile: typeof Dockerfile.parseDockerfile = (...args) =>
  later().dockerfile.parseDockerfile(...args)
export const targetStage: typeof Dockerfile.targetStage = (...args) => later().dockerfile.targetStage(...args)
