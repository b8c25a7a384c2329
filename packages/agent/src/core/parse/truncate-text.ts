/**
 * Truncates text from another program to `max` characters. Lone surrogates are replaced, because they would
 * get the entire report rejected.
 */
export const truncateText = (text: string, max: number): string =>
  text.slice(0, max).replaceAll(/\p{Surrogate}/gu, '\uFFFD')
