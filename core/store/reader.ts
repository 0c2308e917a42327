import type { SpecRecord, Task } from "../model/task.ts"
import { specId } from "../model/task.ts"
import type { TaskSpec } from "../model/task-spec.ts"
import type { IndexName, TableName, Tables } from "./tables.ts"

/** Read access to the cluster's objects: to the committed store, or to a transaction. */
export interface Reader {
  get<T extends TableName>(table: T, id: string): Tables[T] | undefined
  /** All objects of a table. Controllers should use find(). */
  all<T extends TableName>(table: T): Iterable<Tables[T]>
  /**
   * The objects with this key in this index, in the order in which they got the key. In a transaction, the objects that
   * it has written come last.
   */
  find<T extends TableName>(table: T, index: IndexName<T>, key: string): ReadonlyArray<Tables[T]>
  count(table: TableName): number
}

/** The spec of a task. */
export function specOf(reader: Reader, task: Pick<Task, "ServiceID" | "SpecVersion">): TaskSpec | undefined {
  return specRecordOf(reader, task)?.Spec
}

export function specRecordOf(reader: Reader, task: Pick<Task, "ServiceID" | "SpecVersion">): SpecRecord | undefined {
  return reader.get("specs", specId(task.ServiceID, task.SpecVersion))
}
