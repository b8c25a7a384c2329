import type { Said, SaidCode } from '../said.ts'
import { SENTENCES } from './sentences.ts'

export const say = (code: SaidCode, args: Said['args'] = {}): Said => ({ code, args })

/** Fills in the `{name}` placeholders of a template. A missing argument is shown as `?`. */
export const fill = (text: string, args: Said['args']): string =>
  text.replaceAll(/\{(\w+)\}/g, (_, key: string) => String(args[key] ?? '?'))

/** Returns false for a message code that only a newer coordinator knows. */
export const isKnownCode = (code: string): code is SaidCode => Object.hasOwn(SENTENCES, code)

/**
 * Formats a message as text. For a code that this version doesn't know, it returns the text that the
 * coordinator sent.
 */
export const render = ({ code, args, text }: Said): string =>
  isKnownCode(code) ? fill(SENTENCES[code], args) : (text ?? code)
