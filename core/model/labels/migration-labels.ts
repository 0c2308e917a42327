/**
 * The label of a migrated service that writes data, and of its containers. While such a container runs, its node
 * removes the containers that Docker's own swarm makes for a service of that name on the same data.
 */
export const movedLabel = "drydock.migrate.moved"

/**
 * The node label `drydock.slot.SERVICE=2/3` makes replica 2 of the service run on this node, or wait for it. It also
 * says that 3 replicas have data, so that one whose label is lost waits too.
 */
export const slotLabelPrefix = "drydock.slot."
