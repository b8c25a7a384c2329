import type { Said, SaidCode } from '../said.ts'
import { SENTENCES } from './sentences.ts'

/** Builds an explanation. */
export const say = (code: SaidCode, args: Said['args'] = {}): Said => ({ code, args })

/** Fills the `{name}` places of a text; an argument that is missing shows as `?`. */
export const fill = (text: string, args: Said['args']): string =>
  text.replaceAll(/\{(\w+)\}/g, (_, key: string) => String(args[key] ?? '?'))

/** False for a code that only a newer coordinator has. */
export const isKnownCode = (code: string): code is SaidCode => Object.hasOwn(SENTENCES, code)

/** The sentence for people. For a code that this version doesn't know, it is the coordinator's text. */
export const render = ({ code, args, text }: Said): string =>
  isKnownCode(code) ? fill(SENTENCES[code], args) : (text ?? code)
