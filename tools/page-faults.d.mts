export function faultsOfPage(): string[]
