/**
 * The Link header of an interim response (103), by which a simulation tells Drydock's client that its clock is paused.
 */
export const pausedHint = "</drydock/time>; rel=paused"
