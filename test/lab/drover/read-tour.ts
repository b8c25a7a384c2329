const BLOCK = /^```sh tour\n([^]*?)^```$/gm

/** Returns the code blocks of a page that are marked `sh tour`, in order. */
export const parseReadmeTour = (page: string): readonly string[] =>
  [...page.matchAll(BLOCK)].map(([, text = '']) => text)
