/** A request's URL for the log, without the build arguments, changes and labels, which may contain secrets. */
export const loggedUrl = (url = ""): string => url.replace(/([?&](?:buildargs|changes|labels)=)[^&]*/g, "$1...")
