/**
 * Truncates text from another program to `max` characters. Lone surrogates are replaced, because they would
 * get the entire report rejected.
 */
export const shortText = (text: string, most: number): string =>
  text.slice(0, most).replaceAll(/\p{Surrogate}/gu, '\uFFFD')
