/** `drydock deploy` for a simulated cluster in a test: see docs/getting-started/testing.md. */
export { DeployError, deployProject, type ProjectOptions } from "./deploy-project.ts"
