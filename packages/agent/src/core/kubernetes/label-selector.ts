import * as z from 'zod'

export const LabelsSchema = z.record(z.string(), z.string())
type Labels = Readonly<Record<string, string>>

export const LabelSelectorSchema = z.looseObject({
  matchLabels: LabelsSchema.default({}),
  matchExpressions: z
    .array(z.looseObject({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) }))
    .default([]),
})
export type LabelSelector = z.infer<typeof LabelSelectorSchema>

const matchesExpression = (
  labels: Labels,
  { key, operator, values }: LabelSelector['matchExpressions'][number],
): boolean => {
  const value = labels[key]
  const isIn = value !== undefined && values.includes(value)
  const results: Readonly<Record<string, boolean>> = {
    In: isIn,
    NotIn: !isIn,
    Exists: value !== undefined,
    DoesNotExist: value === undefined,
    Gt: Number(value) > Number(values[0]),
    Lt: Number(value) < Number(values[0]),
  }
  return results[operator] ?? false
}

export const matchesSelector = (labels: Labels, { matchLabels, matchExpressions }: LabelSelector): boolean =>
  Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
  matchExpressions.every((rule) => matchesExpression(labels, rule))
