import * as z from 'zod'
import { SENTENCES } from './say/sentences.ts'

/** A code of the closed table of sentences. */
export type SaidCode = keyof typeof SENTENCES

const codes = Object.keys(SENTENCES) as [SaidCode, ...SaidCode[]]

/** An explanation as data: a code and its arguments; a sentence only at the edge. */
export const SaidSchema: z.ZodType<Said> = z.strictObject({
  code: z.enum(codes),
  args: z.record(z.string(), z.union([z.string(), z.int()])),
  text: z.string().exactOptional().describe('the message for people; in every answer from API level 3 on'),
  nextStep: z.string().exactOptional().describe('of a finding, what to do about it; from API level 3 on'),
})
/** See {@link SaidSchema}. */
export type Said = {
  readonly code: SaidCode
  readonly args: Readonly<Record<string, string | number>>
  /** Only in answers of the API: for clients that don't know the code. */
  readonly text?: string
  readonly nextStep?: string
}
