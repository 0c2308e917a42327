/** The query of a request's target: all that follows its first question mark. */
export const queryOf = (target: string): string => /\?(.*)$/s.exec(target)?.[1] ?? ""
