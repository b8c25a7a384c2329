import * as z from 'zod'
import { SENTENCES } from './say/sentences.ts'

/** A code of the closed table of sentences. */
export type SaidCode = keyof typeof SENTENCES

const codes = Object.keys(SENTENCES) as [SaidCode, ...SaidCode[]]

/** An explanation as data: a code and its arguments; a sentence only at the edge. */
export const SaidSchema: z.ZodType<Said> = z.strictObject({
  code: z.enum(codes),
  args: z.record(z.string(), z.union([z.string(), z.int()])),
})
/** See {@link SaidSchema}. */
export type Said = { readonly code: SaidCode; readonly args: Readonly<Record<string, string | number>> }
