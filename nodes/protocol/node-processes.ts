/** The processes of a container on a node, as `docker top` lists them. */
export interface NodeProcesses {
  readonly Titles: ReadonlyArray<string>
  readonly Processes: ReadonlyArray<ReadonlyArray<string>> | null
}
