import { expect, test } from 'vitest'
import * as z from 'zod'
import { STEPS } from './index.ts'

const allowsFractions = (schema: z.ZodType): boolean =>
  JSON.stringify(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })).includes('"type":"number"')

test("no step's parameters allow a fraction, because a host can't read an order that has one", () => {
  const steps = Object.entries(STEPS).filter(([, { params }]) => allowsFractions(params))
  expect(steps.map(([kind]) => kind)).toEqual([])
})
