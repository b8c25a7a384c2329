import * as z from 'zod'
import { once } from './base/once.ts'
import { MESSAGES } from './messages/catalog/all-messages.ts'

/** A key of the message catalog. */
export type MessageCode = keyof typeof MESSAGES

/** A structured message: a catalog code and its arguments. It is formatted as text only for display. */
export const MessageSchema: z.ZodType<Message> = z.strictObject({
  // Any code is valid, because stored plans and runs can have one that the catalog has since lost.
  code: z.lazy(
    once(() => z.string().meta({ id: 'MessageCode', 'x-extensible-enum': Object.keys(MESSAGES) })),
  ) as z.ZodType as z.ZodType<MessageCode>,
  args: z.record(z.string(), z.union([z.string(), z.int()])),
  text: z.string().exactOptional().describe('the message for people; in every answer'),
  nextStep: z.string().exactOptional().describe('of a finding, what to do about it'),
})
export type Message = {
  readonly code: MessageCode
  readonly args: Readonly<Record<string, string | number>>
  /** The formatted text. It is set only in API responses, for clients that don't know the code. */
  readonly text?: string
  readonly nextStep?: string
}
