import type { Message, MessageCode } from '../message.ts'
import { fillMessage, MESSAGES } from './catalog/all-messages.ts'

export const createMessage = (code: MessageCode, args: Message['args'] = {}): Message => ({ code, args })

/** Returns false for a message code that only a newer coordinator knows. */
export const isKnownMessageCode = (code: string): code is MessageCode => Object.hasOwn(MESSAGES, code)

/**
 * Formats a message as text. For a code that this version doesn't know, it returns the text that the
 * coordinator sent.
 */
export const formatMessage = ({ code, args, text }: Message): string =>
  isKnownMessageCode(code) ? fillMessage(code, args) : (text ?? code)
