import { remedyFor, formatMessage, type Message } from '@drover/protocol'

type Fields = Readonly<Record<string, unknown>>

const isMessage = (value: Fields): value is Message =>
  typeof value['code'] === 'string' && typeof value['args'] === 'object' && Object.keys(value).length === 2

const withText = (message: Message): Message => {
  const { code, args } = message
  const text = formatMessage(message)
  const next = remedyFor(message)
  return next === null ? { code, args, text } : { code, args, text, nextStep: next }
}

/** A spec contains arbitrary user values and no messages, so it isn't searched. */
const OPAQUE_FIELD = 'spec'

const inList = (list: readonly unknown[]): readonly unknown[] => {
  const items = list.map(withMessageTexts)
  return items.every((item, index) => item === list[index]) ? list : items
}

const inObject = (value: Fields): Fields => {
  let copy: Record<string, unknown> | undefined
  for (const name in value) {
    const inner = name === OPAQUE_FIELD ? value[name] : withMessageTexts(value[name])
    if (inner !== value[name]) (copy ??= { ...value })[name] = inner
  }
  return copy ?? value
}

/**
 * Adds `text`, and for findings `nextStep`, to each message in a response, for clients that don't know its
 * code. Parts without a message aren't copied.
 */
export const withMessageTexts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return inList(value)
  return isMessage(value as Fields) ? withText(value as Message) : inObject(value as Fields)
}

export const toResponseJson = (value: unknown): string => JSON.stringify(withMessageTexts(value))
