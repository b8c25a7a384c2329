import type { Said, SaidCode } from '../said.ts'
import { SENTENCES } from './sentences.ts'

/** Builds an explanation. */
export const say = (code: SaidCode, args: Said['args'] = {}): Said => ({ code, args })

/** Fills the `{name}` places of a text; an argument that is missing shows as `?`. */
export const fill = (text: string, args: Said['args']): string =>
  text.replaceAll(/\{(\w+)\}/g, (_, key: string) => String(args[key] ?? '?'))

/** The sentence for people; a page that is older than its coordinator shows the code of a new one. */
export const render = (said: Said): string =>
  fill(Object.hasOwn(SENTENCES, said.code) ? SENTENCES[said.code] : said.code, said.args)
