// Where releases give a script different results, this table says which result holds from now on, and why.

import type { Facts } from "./run.ts"

interface Difference {
  /** Every fact on which the recordings differ, and no other. */
  readonly holds?: Facts
  /** Facts on which all recordings agree, and that have changed anyway. Each may break a script, so it needs an upgrade step. */
  readonly overrules?: Facts
  /** A text in the output of a step, by which the author of a script learns what has changed, or what to pass. */
  readonly says?: Readonly<Record<string, string>>
  readonly why: string
}

const fullImageName = "drydock.invalid/read-image-column/web:HASH"

/** By the name of the script. */
export const differences: Readonly<Record<string, Difference>> = {
  // Pushed tags

  "push-private-with-logs": {
    holds: { "version of web": "2", "version of worker": "2" },
    why: "As in 0.5.0. An image that needs the user's login and declares no VOLUME is their app, which CI means to deploy.",
  },
  "push-private-beside-database": {
    holds: { "version of web": "2", "version of db": "16" },
    says: { deploy: "--pull" },
    why: "The app follows its tag as in 0.5.0. The database keeps its version as in 0.6.0: an app change must not upgrade it.",
  },
  "push-private-database": {
    holds: { "version of db": "16" },
    says: { deploy: "--pull" },
    why: "As in 0.6.0. An image that declares a VOLUME may be a database, also if its registry needs a login.",
  },
  "push-public-with-volume": {
    holds: { diff: "exit 0", "version of web": "1", "deploy with --pull": "exit 0" },
    says: { diff: "--pull", deploy: "--pull" },
    why: "As in 0.6.0. Nothing tells a public app with data from a database, so it keeps its version, and both commands say so.",
  },

  // Deploys

  "deploy-after-local-tests": {
    holds: { deploy: "exit 0", "version of web": "2" },
    says: { deploy: "./logs" },
    why: "As in 0.5.0. The folder stays a volume, so no data is at risk, and a notice is enough.",
  },
  "diff-of-project": {
    holds: { "diff without a change": "exit 0" },
    why: "As in 0.6.0. The stack diff of 0.5.0 could not read a project, and always failed.",
  },
  "test-without-password": {
    holds: { "tasks of db": "0" },
    says: { ps: "non-zero exit (1)" },
    why: "As in 0.6.0, whose scripts rely on a simulated task failing where a real one would. --lenient gives the result of 0.5.0.",
  },

  // Maintenance

  "scale-site-to-zero": {
    holds: { "web responds": "yes" },
    why: "As in 0.5.0. A deploy must not report success and a URL for a site that is down.",
  },
  "scale-database-to-zero": {
    holds: { "db responds": "yes" },
    why: "As in 0.5.0. A deploy must not report success while a running service lacks what it depends on.",
  },
  "scale-workers": {
    holds: { "tasks of mailer": "0", "tasks of resizer": "2" },
    why: "As in 0.6.0. No port and no other service needs the stopped worker, so the operator's numbers stay.",
  },
  "scale-to-zero-beside-failure": {
    holds: { deploy: "exit 4" },
    why: "As in 0.6.0. The deploy of 0.5.0 took no names of services.",
  },

  // Refusals that protect data

  "drain-strands-volume": {
    holds: { drain: "exit 1", data: "orders" },
    says: { drain: "--force" },
    why: "As in 0.6.0, whose scripts rely on the refusal. With 0.5.0 the database started empty.",
  },
  "rename-volume": {
    holds: {
      deploy: "exit 1",
      data: "orders",
      "deploy with --path": "exit 0",
      rollback: "exit 1",
      "data after the rollback": "",
    },
    says: { deploy: "--path rename-volume_old=detach", rollback: "--change-volumes" },
    why: "As in 0.6.0, whose scripts rely on both refusals. 0.5.0 put the database on another volume without asking.",
  },
  "second-stack-on-volume": {
    holds: { "the second db runs": "no" },
    says: { ps: "drydock.share=true" },
    why: "As in 0.6.0, whose scripts rely on the wait. Two databases that write to one folder destroy it.",
  },

  // Rollbacks

  "rollback-with-assets": {
    holds: { "version of the assets": "1" },
    why: "As in 0.5.0. A volume that all others only read holds the job's output, which belongs to the release.",
  },
  "rollback-with-dump": {
    holds: { "dump after the rollback": "rows of 1" },
    says: { rollback: "_dump does not run again" },
    why: "As in 0.6.0. 0.5.0 and 0.7.0 ran the job again, which overwrote the only dump from before the release.",
  },
  "rollback-with-failing-assets": {
    holds: { rollback: "exit 2", "version of web": "1" },
    why: "The failure is reported as in 0.5.0. The app rolls back as in 0.6.0, because a job must not keep a bad release running.",
  },
  "rollback-with-migration": {
    holds: { "migrations after the rollback": "1\n2" },
    says: { rollback: "--rerun-jobs" },
    why: "As in 0.6.0. An old migration may fail on the new schema, or damage it.",
  },
  "rollback-after-detach": {
    holds: { rollback: "exit 0" },
    why: "As in 0.5.0. The leader has already undone the release, so the stack is where the script wants it.",
  },
  "rollback-after-failure": {
    holds: { rollback: "exit 0" },
    why: "As in 0.7.0. A rollback succeeds after any automatic rollback, whether or not the deploy had waited. The deploy still exits with 4.",
  },

  // Output

  "deploy-fails": {
    holds: {
      "releases with (failed)": "2",
      "releases with the outcome failed": "2",
      "fifth word of release 2": "(failed)",
    },
    why: "A piped table has both the (failed) of 0.5.0 and the OUTCOME of 0.6.0. Only one can follow the action, and the older does.",
  },
  "read-history": {
    holds: { header: "RELEASE TIME ACTION OUTCOME COMMIT USER CHANGES" },
    why: "As in 0.6.0. A table cannot have the columns of both releases. The templates and the JSON of both work.",
  },
  "read-image-column": {
    holds: { "service ls": fullImageName, "stack services": fullImageName, "stack ps": fullImageName },
    why: "As in 0.5.0. The short name is no valid reference, so only a terminal gets it.",
  },

  // The library

  "test-election-once": {
    holds: { "seeds that fail": "0" },
    why: "As in 0.5.0. A short search draws more schedules until a fault has met a leader, instead of failing correct code.",
  },
}
