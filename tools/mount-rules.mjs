// @ts-check
// Finds code that reads a mount's Type or ReadOnly, and so answers "what is data?" in its own way. See scheduler/data/README.md.
// Also finds code that answers "where is it?" without whereabouts().
//   node tools/mount-rules.mjs [TSCONFIG]
import { readFileSync } from "node:fs"
import { dirname, relative, resolve } from "node:path"
import { isBindingElement, isElementAccessExpression, isPropertyAccessExpression } from "typescript/unstable/ast/is"
import { API } from "typescript/unstable/sync"

const allowed = [
  "scheduler/data/",
  // The model of mounts.
  "core/model/mounts.ts",
  "core/model/labels/project-labels.ts",
  "core/model/labels/label-errors.ts",
  // Engines.
  "nodes/engine/",
  "sim/docker/",
  // Parsers, and docker's listing of the fields.
  "compose/",
  "cli/service/options/",
  "cli/service/pretty.ts",
]

/** The records of where data is, and their readers. */
const locationRules = [
  {
    names: /^(FolderHomes|FormerFolders|Inherited|folderHomeOf|stateOn|preferredNodes|nodeOfLastWriter)$/,
    // Their model, and the code that writes them.
    isRefusedIn: /^(?!core\/|scheduler\/(data\/|folders\/|volumes\/(inherited|preference)|orchestrator\/restart))/,
  },
  {
    names: /^(boundVolumes|slotLabelPrefix|Home|DataOn)$/,
    // The moves that unite a group, and the diagnosis of volumes, are about the records themselves.
    isRefusedIn:
      /^(scheduler\/(placement|groups\/(?!split)|plan\/plan|explain|rebalance|data\/moves)|nodes\/diagnosis\/(?!volumes))/,
  },
]

/** @typedef {import("typescript/unstable/ast").Node} Node */

/**
 * The object and the name of the field, if a node reads one.
 * @param {Node} node
 * @returns {readonly [Node, Node | undefined] | undefined}
 */
function readBy(node) {
  if (isPropertyAccessExpression(node)) return [node.expression, node.name]
  if (isElementAccessExpression(node)) return [node.expression, node.argumentExpression]
  return isBindingElement(node) ? [node.parent, node.propertyName ?? node.name] : undefined
}

/**
 * The objects of which one of the two fields is read.
 * @param {Node} node
 * @param {Array<Node>} objects
 */
function objectsIn(node, objects = []) {
  const [object, name] = readBy(node) ?? []
  if (object && name && "text" in name && (name.text === "Type" || name.text === "ReadOnly")) objects.push(object)
  node.forEachChild((child) => void objectsIn(child, objects))
  return objects
}

/**
 * @param {Node} node
 * @param {RegExp} names
 * @param {Array<Node>} found
 */
function namesIn(node, names, found = []) {
  if ("text" in node && names.test(String(node.text))) found.push(node)
  node.forEachChild((child) => void namesIn(child, names, found))
  return found
}

const config = resolve(process.argv[2] ?? "tsconfig.build.json")
const api = new API({ cwd: process.cwd() })
const [project] = api.updateSnapshot({ openProjects: [config] }).getProjects()
if (project === undefined) throw new Error(`cannot open ${config}`)
const { program, checker, rootFiles } = project

/** @param {import("typescript/unstable/sync").Type} type */
const isMount = (type) =>
  checker.getPropertyOfType(type, "VolumeOptions") !== undefined || /^\w+<Mount\b/.test(checker.typeToString(type))

let errors = 0
for (const path of rootFiles) {
  const name = relative(dirname(config), path)
  if (allowed.some((start) => name.startsWith(start)) || !/\b(Type|ReadOnly)\b/.test(readFileSync(path, "utf8")))
    continue
  const file = program.getSourceFile(path)
  for (const object of file ? objectsIn(file) : []) {
    const type = checker.getTypeAtLocation(object)
    if (!(type?.isUnionType() ? type.getTypes() : [type])?.some((part) => part && isMount(part))) continue
    const line = file?.text.slice(0, object.end).split("\n").length
    console.error(`${name}:${line}: reads a mount's Type or ReadOnly: ask scheduler/data, or useOf()`)
    errors++
  }
}
for (const path of rootFiles) {
  const name = relative(dirname(config), path)
  const words = readFileSync(path, "utf8").split(/\W+/)
  for (const { names, isRefusedIn } of locationRules) {
    const file = isRefusedIn.test(name) && words.some((word) => names.test(word)) && program.getSourceFile(path)
    if (!file) continue
    for (const { end } of namesIn(file, names)) {
      console.error(`${name}:${file.text.slice(0, end).split("\n").length}: reads where data is: ask whereabouts()`)
      errors++
    }
  }
}
api.close()
console.log(`${errors} rules about mounts outside scheduler/data`)
process.exitCode = errors > 0 ? 1 : 0
