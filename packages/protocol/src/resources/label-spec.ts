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

/**
 * A host's label may hold any line of text. Braces are refused, so that it can't form a reference to a
 * secret.
 */
export const HostLabelsSchema = z.record(
  labelKey,
  z
    .string()
    .max(253)
    .refine((text) => !/[{}\p{Cc}\p{Cs}\p{Zl}\p{Zp}]/u.test(text), 'must be one line of text without braces'),
)

/** A response's `labels` are all valid in Kubernetes, so the others have a field of their own. */
export const LABEL_FIELDS = {
  labels: LabelsSchema,
  textLabels: z
    .record(z.string(), z.string())
    .optional()
    .describe("the labels whose values aren't valid in Kubernetes, such as a time zone"),
}

type Labels = Record<string, string>

export const toLabelFields = (all: Readonly<Labels>): { labels: Labels; textLabels?: Labels } => {
  const { labels = [], text } = Object.groupBy(Object.entries(all), ([, value]) =>
    labelValue.safeParse(value).success ? 'labels' : 'text',
  )
  return { labels: Object.fromEntries(labels), ...(text && { textLabels: Object.fromEntries(text) }) }
}

export const allLabelsOf = (host: {
  readonly labels?: Labels
  readonly textLabels?: Labels | undefined
}): Labels => ({
  ...host.labels,
  ...host.textLabels,
})

/** A taint: key, value (may be empty) and effect. */
export const TaintSchema = z.strictObject({
  key: labelKey.describe('the key of the taint, such as example.org/gpu'),
  value: labelValue.default('').describe('the value of the taint'),
  effect: z
    .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
    .describe("what happens to pods that don't tolerate the taint"),
})
