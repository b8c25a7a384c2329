import type { Message, MessageCode } from '../message.ts'
import { MESSAGES } from './catalog/all-messages.ts'
import { formatDuration, pluralize } from './format-text.ts'
import { withPrerequisite } from './prerequisite.ts'

export const createMessage = (code: MessageCode, args: Message['args'] = {}): Message => ({ code, args })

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
 * The arguments of a `Prerequisite` need no placeholder.
 */
export const fillTemplate = (text: string, args: Message['args']): string =>
  withPrerequisite(
    text.replaceAll(/\{(\w+)(\|[\w ]+|\/\d+|\/duration|\/ms|)\}/g, (_, key: string, modifier: string) =>
      formatArgument(args[key] ?? '?', modifier),
    ),
    args,
  )

/** Returns false for a message code that only a newer coordinator knows. */
export const isKnownMessageCode = (code: string): code is MessageCode => Object.hasOwn(MESSAGES, code)

/**
 * Formats a message as text. For a code that this version doesn't know, it returns the text that the
 * coordinator sent.
 */
export const formatMessage = ({ code, args, text }: Message): string =>
  isKnownMessageCode(code) ? fillTemplate(MESSAGES[code], args) : (text ?? code)
