export { type Dockerd, missingDockerd, startDockerd } from "../../testbed/dockerd.ts"
