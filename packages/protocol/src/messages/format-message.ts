import type { Message, MessageCode } from '../message.ts'
import { fillMessage, MESSAGES } from './catalog/all-messages.ts'

export const createMessage = (code: MessageCode, args: Message['args'] = {}): Message => ({ code, args })

/** Returns false for a message code that only a newer coordinator knows. */
export const isKnownMessageCode = (code: string): code is MessageCode => Object.hasOwn(MESSAGES, code)

const formatUnknownMessage = ({ code, args }: Message): string => {
  const values = Object.entries(args).map(([name, value]) => `${name}: ${String(value)}`)
  return values.length === 0 ? code : `${code} (${values.join('; ')})`
}

/**
 * Formats a message as text. For a code that this version doesn't know, it returns the text that a newer
 * coordinator sent, or else the code and arguments that an older one stored.
 */
export const formatMessage = (message: Message): string =>
  isKnownMessageCode(message.code)
    ? fillMessage(message.code, message.args)
    : (message.text ?? formatUnknownMessage(message))
