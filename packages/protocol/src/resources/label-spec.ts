import * as z from 'zod'

const labelValue = z
  .string()
  .regex(
    /^(?:[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/,
    'must be a valid label value of at most 63 characters',
  )
export const labelKey = z
  .string()
  .regex(
    /^(?:[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/,
    'must be a valid label key',
  )

/** Kubernetes label keys to values. */
export const LabelsSchema = z.record(labelKey, labelValue)

/** A taint: key, value (may be empty) and effect. */
export const TaintSchema = z.strictObject({
  key: labelKey.describe('the key of the taint, such as example.org/gpu'),
  value: labelValue.default('').describe('the value of the taint'),
  effect: z
    .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
    .describe("what happens to pods that don't tolerate the taint"),
})
