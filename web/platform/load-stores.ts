/** Only the testing library runs elections, so the page needs no Lua. */
export const loadLockStores = (): Promise<never> => Promise.reject(new Error("the page has no lock stores"))
