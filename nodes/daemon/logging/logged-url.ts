/** A request's address for the log, without what builds and images are given: that may be a secret. */
export const loggedUrl = (url = ""): string => url.replace(/([?&](?:buildargs|changes|labels)=)[^&]*/g, "$1...")
