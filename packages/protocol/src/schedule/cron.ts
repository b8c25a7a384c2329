/** A parsed cron expression. Weekday 0 is Sunday. */
export type Cron = {
  readonly minutes: readonly number[]
  readonly hours: readonly number[]
  readonly days: readonly number[]
  readonly months: readonly number[]
  readonly weekdays: readonly number[]
}

const FIELD_RANGES = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 7],
] as const

const TERM_PATTERN = /^(?:\*|(\d{1,2})(?:-(\d{1,2}))?)(?:\/(\d{1,2}))?$/

type FieldRange = readonly [least: number, most: number]

/**
 * Parses one term of a cron field, such as `5`, `1-5` or `0-30/2`, into [first, last, step]. Returns null if
 * it is invalid, as is a step after a single number (`5/2`).
 */
const boundsOf = (
  part: string,
  [min, max]: FieldRange,
): readonly [from: number, to: number, by: number] | null => {
  const found = TERM_PATTERN.exec(part)
  if (found === null) return null
  const [, first, last, step] = found
  const by = step === undefined ? 1 : Number(step)
  if (first === undefined) return [min, max, by]
  if (last === undefined) return step === undefined ? [Number(first), Number(first), 1] : null
  return [Number(first), Number(last), by]
}

/** Expands one term into its values, or returns null if it is invalid or out of range. */
const parsePart = (part: string, range: FieldRange): readonly number[] | null => {
  const bounds = boundsOf(part, range)
  if (bounds === null) return null
  const [from, to, by] = bounds
  if (from < range[0] || to > range[1] || from > to || by < 1) return null
  return Array.from({ length: Math.floor((to - from) / by) + 1 }, (_, index) => from + index * by)
}

const parseField = (text: string, range: FieldRange): readonly number[] | null => {
  const parts = text.split(',').map((part) => parsePart(part, range))
  if (parts.some((part) => part === null)) return null
  return [...new Set(parts.flatMap((part) => part ?? []))].toSorted((a, b) => a - b)
}

/**
 * Parses a five-field cron expression of numbers, ranges, lists and steps, or returns null. Restricting both
 * the day of the month and the weekday is rejected, because cron implementations disagree on its meaning.
 * Both 0 and 7 mean Sunday. node-cron's parser imports node:child_process, so pure code can't use it.
 */
export const parseCron = (text: string): Cron | null => {
  const fields = text.split(' ')
  if (fields.length !== FIELD_RANGES.length) return null
  const [minutes, hours, days, months, weekdays] = fields.map((field, index) =>
    parseField(field, FIELD_RANGES[index] ?? [0, 0]),
  )
  if (!minutes || !hours || !days || !months || !weekdays) return null
  if (fields[2] !== '*' && fields[4] !== '*') return null
  return {
    minutes,
    hours,
    days,
    months,
    weekdays: [...new Set(weekdays.map((day) => day % 7))].toSorted((a, b) => a - b),
  }
}
