import { expect, it } from 'vitest'
import * as z from 'zod'
import { lenientSchemaOf } from './lenient-schema.ts'

const INPUT = z.strictObject({
  name: z.string().regex(/^[a-z]+$/),
  ports: z.array(z.union([z.int().max(9), z.literal('all')])).max(1),
  labels: z
    .record(
      z.string().max(1),
      z.unknown().refine((value) => value !== 0),
    )
    .readonly()
    .nullable(),
  more: z.lazy(() => z.strictObject({ keep: z.int().default(8) })).prefault({}),
  note: z.string().optional(),
})
const STORED = { name: 'Old!', ports: [80, 'all'], labels: { long: 0 }, more: { keep: 1 }, retired: true }

it('a lenient schema accepts data that breaks format or size limits, and keeps unknown fields', () => {
  expect(INPUT.safeParse(STORED).success).toBe(false)
  expect(lenientSchemaOf(INPUT, 'required').parse(STORED)).toEqual(STORED)
})

it.each([
  { name: 1 },
  { name: undefined },
  { ports: ['some'] },
  { labels: [] },
  { more: { keep: '1' } },
  { note: null },
])('a lenient schema still rejects the wrong type in %o', (overrides) => {
  expect(lenientSchemaOf(INPUT, 'filled').safeParse({ ...STORED, ...overrides }).success).toBe(false)
})

it.each([undefined, {}])(
  'a missing field with a default is rejected in mode `required` and filled in mode `filled` (%o)',
  (more) => {
    expect(lenientSchemaOf(INPUT, 'required').safeParse({ ...STORED, more }).success).toBe(false)
    expect(lenientSchemaOf(INPUT, 'filled').parse({ ...STORED, more }).more).toEqual({ keep: 8 })
  },
)
