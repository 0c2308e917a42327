// @ts-check
// Stops on a Node that cannot build a clone. npm would leave out the bundler's binary there, and report success.
// Old versions must be able to parse this file, so it is no ES module.
const [major = 0, minor = 0] = process.versions.node.split(".").map(Number)
const isSupported = major > 22 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)
if (!isSupported) {
  console.error(`drydock needs Node 20 (from 20.19), 22 (from 22.12) or newer, and this is ${process.versions.node}.`)
  console.error("Upgrade Node, and run the command again.")
  process.exit(1)
}
