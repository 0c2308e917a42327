import type { CompoundCommand, CompoundList } from "unbash"
import type { Run } from "../../docker/kernel/process.ts"
import { NotSimulated } from "../tools/refusal.ts"
import { LoopExit } from "./control.ts"
import { evaluateIn, expandPattern, expandText, expandWords } from "./expansion.ts"
import type { Interpreter } from "./interpreter.ts"
import { patternExpression } from "./pattern.ts"
import { evaluateTest } from "./test.ts"

/** Runs `if`, a loop, `case` and their like. */
export function* runCompound(shell: Interpreter, node: CompoundCommand, final: boolean): Run<void> {
  switch (node.type) {
    case "BraceGroup":
      return yield* shell.list(node.body, final)
    case "Subshell": {
      yield* shell.runSubshell(node.body)
      return yield* shell.check()
    }
    case "If": {
      for (const { clause, then } of [node, ...node.elif])
        if (yield* shell.condition(() => shell.list(clause))) return yield* shell.list(then, final)
      if (node.else) yield* shell.list(node.else, final)
      else shell.status = 0
      return
    }
    case "While": {
      let status: number | undefined
      yield* loop(shell, node.body, function* (): Run<boolean> {
        status = status === undefined ? 0 : shell.status
        return (yield* shell.condition(() => shell.list(node.clause))) === (node.kind === "while")
      })
      shell.status = status ?? 0
      return
    }
    case "For": {
      const values = node.wordlist ? yield* expandWords(node.wordlist, shell) : shell.positional
      let at = 0
      if (values.length === 0) shell.status = 0
      // biome-ignore lint/correctness/useYield: the same as the condition of `while`
      return yield* loop(shell, node.body, function* (): Run<boolean> {
        const value = values[at++]
        if (value !== undefined) shell.set(node.name.value, value)
        return value !== undefined
      })
    }
    case "ArithmeticFor": {
      let isFirst = true
      yield* evaluateIn(node.initialize, shell)
      return yield* loop(shell, node.body, function* (): Run<boolean> {
        if (!isFirst) yield* evaluateIn(node.update, shell)
        isFirst = false
        return node.test === undefined || (yield* evaluateIn(node.test, shell)) !== 0n
      })
    }
    case "Case": {
      const word = yield* expandText(node.word, shell)
      let goesOn = false
      for (const { pattern, body, terminator } of node.items) {
        for (const one of goesOn ? [] : pattern)
          goesOn ||= patternExpression(yield* expandPattern(one, shell)).test(word)
        if (!goesOn) continue
        const isLast = terminator !== ";&" && terminator !== ";;&"
        yield* shell.list(body, final && isLast)
        if (isLast) return
        goesOn = terminator === ";&"
      }
      if (!goesOn) shell.status = 0
      return
    }
    case "TestCommand":
      shell.status = (yield* evaluateTest(node.expression, shell)) ? 0 : 1
      return yield* shell.check()
    case "ArithmeticCommand":
      shell.status = (yield* evaluateIn(node.expression, shell)) === 0n ? 1 : 0
      return yield* shell.check()
    case "Select":
      throw new NotSimulated("select")
  }
}

function* loop(shell: Interpreter, body: CompoundList, more: () => Run<boolean>): Run<void> {
  try {
    while (yield* more()) {
      yield* shell.process.step()
      try {
        yield* shell.list(body)
      } catch (error) {
        if (!(error instanceof LoopExit) || error.kind === "break" || error.levels > 1) throw error
      }
    }
  } catch (error) {
    if (!(error instanceof LoopExit)) throw error
    if (--error.levels > 0) throw error
  }
}
