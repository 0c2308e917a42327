/** The views that show only the cluster's status, so they also work for any moment of a simulation's past. */
export const statusViews = ["cluster", "raft", "services", "events", "time"] as const

/** Lists that are read from a manager while they are shown. */
const resourceViews = ["secrets", "configs", "networks", "volumes"] as const
export type ResourceView = (typeof resourceViews)[number]

/** Views of the screen, in the order of their keys. */
export const views = [...statusViews, ...resourceViews, "stacks"] as const
export type View = (typeof views)[number]

export const isResourceView = (view: View): view is ResourceView => resourceViews.some((one) => one === view)

/** A view's key: a digit in the order of the keyboard, which ends with 0. */
export const keyOf = (view: View): string => String((views.indexOf(view) + 1) % 10)
