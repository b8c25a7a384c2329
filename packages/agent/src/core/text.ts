/**
 * Truncates text from another program to `max` characters. Lone UTF-16 surrogates are replaced, because the
 * coordinator would reject a report that contains one.
 */
export const truncateText = (text: string, max: number): string =>
  text.slice(0, max).replaceAll(/\p{Surrogate}/gu, '\uFFFD')
