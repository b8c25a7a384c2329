import { ClusterNameSchema, ErrorCodeSchema, HostIdSchema, JsonSchema } from '@drover/protocol'
import * as z from 'zod'

const UndoOutcomeSchema = z.enum(['nothing-to-undo', 'undone', 'undo-failed', 'irreversible'])
const failure = { code: ErrorCodeSchema, message: z.string(), evidence: z.string() }
const elapsedMs = z.int().min(0)

/**
 * The body schema for each type of record in a step's on-disk journal. A type's number on disk is its index
 * in {@link JOURNAL_RECORD_TYPES}.
 */
const JOURNAL_RECORD_SCHEMAS = {
  RECEIVED: z.strictObject({ order: z.string(), signature: z.string(), at: z.int() }),
  CHECKED: z.strictObject({
    outcome: z.enum(['satisfied', 'needed', 'partial', 'blocked']),
    said: z.string(),
    code: ErrorCodeSchema.optional(),
    evidence: z.string().optional(),
  }),
  APPLYING: z.strictObject({ notes: JsonSchema }),
  APPLIED: z.strictObject({ receipt: JsonSchema }),
  VERIFIED: z.strictObject({ result: JsonSchema }),
  DONE: z.strictObject({ result: JsonSchema, recovered: z.boolean(), elapsedMs }),
  FAILED: z.strictObject({ ...failure, undone: UndoOutcomeSchema, elapsedMs }),
  REFUSED: z.strictObject({ code: ErrorCodeSchema, message: z.string() }),
  UNDOING: z.strictObject(failure),
  UNDONE: z.strictObject({
    undone: UndoOutcomeSchema,
    why: z.string(),
    code: ErrorCodeSchema.optional(),
    outcome: z.string().optional(),
  }),
  ACKED: z.strictObject({}),
  FIRED: z.strictObject({
    kind: z.string(),
    params: JsonSchema,
    cluster: ClusterNameSchema,
    incarnation: z.int().min(1),
    host: HostIdSchema,
    at: z.int(),
  }),
} as const

export type JournalRecordType = keyof typeof JOURNAL_RECORD_SCHEMAS
/** One record in the on-disk journal that tracks a step's progress. */
export type JournalRecord = {
  [T in JournalRecordType]: { readonly type: T } & (T extends 'ACKED'
    ? unknown
    : z.infer<(typeof JOURNAL_RECORD_SCHEMAS)[T]>)
}[JournalRecordType]
export type UndoOutcome = z.infer<typeof UndoOutcomeSchema>

/** Record types, indexed by their number on disk. The numbers must never change, and 0 is unused. */
export const JOURNAL_RECORD_TYPES: readonly (JournalRecordType | null)[] = [
  null,
  'RECEIVED',
  'CHECKED',
  'APPLYING',
  'APPLIED',
  'VERIFIED',
  'DONE',
  'FAILED',
  'REFUSED',
  'UNDOING',
  'UNDONE',
  'ACKED',
  'FIRED',
]

/** Builds a journal record from its type number and JSON body. Returns null if either is invalid. */
export const parseJournalRecord = (number: number, body: unknown): JournalRecord | null => {
  const type = JOURNAL_RECORD_TYPES[number]
  if (type === null || type === undefined) return null
  const read = JOURNAL_RECORD_SCHEMAS[type].safeParse(body)
  return read.success ? ({ type, ...read.data } as JournalRecord) : null
}
