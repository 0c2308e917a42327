// Stands in for the parser of forms in Effect's HTTP server. No route of the Engine API reads one.
function refuse(): never {
  throw new Error("the page does not read multipart forms")
}

export const TypeId = "multipart"
export const MultipartError = { fromReason: refuse }
export { refuse as makeChannel, refuse as schemaJson, refuse as schemaPersisted, refuse as toPersisted }
