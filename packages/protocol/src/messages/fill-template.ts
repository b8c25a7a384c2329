import { formatDuration, pluralize } from './format-text.ts'

export type TemplateArgs = Readonly<Record<string, string | number>>

const formatArgument = (value: string | number, modifier: string): string => {
  const operand = modifier.slice(1)
  if (modifier.startsWith('|'))
    return typeof value === 'number' ? pluralize(value, operand) : `${value} ${operand}s`
  const convert = (digits: string): string => {
    const amount = Math.abs(Number(digits))
    if (operand === 'ms') return formatDuration(amount)
    return operand === 'duration'
      ? formatDuration(amount * 1000)
      : String(Math.round(amount / Number(operand)))
  }
  // Convert every number in the value, because a merged message can hold a range such as "12000 to 24000".
  return modifier === '' ? String(value) : String(value).replaceAll(/-?\d+/g, convert)
}

/**
 * Fills in the placeholders of a template. `{name}` is the argument as it is, `{name|noun}` is a count with
 * its noun, `{name/1000}` converts to a larger unit, and `{name/duration}` shows seconds in a unit that suits
 * them, as `{name/ms}` does for milliseconds. Conversions drop the sign. A missing argument is shown as `?`.
 */
export const fillTemplate = (text: string, args: TemplateArgs): string =>
  text.replaceAll(/\{(\w+)(\|[\w ]+|\/\d+|\/duration|\/ms|)\}/g, (_, key: string, modifier: string) =>
    formatArgument(args[key] ?? '?', modifier),
  )
