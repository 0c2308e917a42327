/// <reference types="vite/types/importMeta.d.ts" />

// A module of its own, so that they are one download, and only for those who ask for one.
const scripts = import.meta.glob<string>("../../test/raft/golden/*.txt", {
  query: "?raw",
  import: "default",
  eager: true,
})

export const goldenScript = (name: string): string | undefined => scripts[`../../test/raft/golden/${name}.txt`]
