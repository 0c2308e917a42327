import * as api from "../../client/api/index.ts"
import { isOutOfSequence } from "../../client/errors.ts"
import type { Node } from "../../client/types.ts"
import type { Cli } from "../cli.ts"

/**
 * Runs `act`, and retries it a few times if the node's version has changed. A node is also written when it reconnects,
 * which does not conflict with the change.
 */
export async function inSequence<A>(
  cli: Cli,
  node: Node,
  act: (cli: Cli, node: Node) => Promise<A>,
  attemptsLeft = 5,
): Promise<A> {
  try {
    return await act(cli, node)
  } catch (error) {
    if (attemptsLeft === 1 || !isOutOfSequence(error)) throw error
    return inSequence(cli, await api.inspectNode(cli.engine, node.ID), act, attemptsLeft - 1)
  }
}
