import { expect, it } from 'vitest'
import * as z from 'zod'
import { parseJsonAs } from './json.ts'

const schema = z.object({ a: z.int() })

it('parseJsonAs returns the value for JSON that matches the schema, and null otherwise', () => {
  expect(parseJsonAs(schema, '{"a":1}')).toEqual({ a: 1 })
  expect(['', '{', 'null', '[]', '{"a":"1"}'].map((text) => parseJsonAs(schema, text))).toEqual([
    null,
    null,
    null,
    null,
    null,
  ])
})
