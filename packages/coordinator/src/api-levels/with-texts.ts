import { nextStep, render, type Said } from '@drover/protocol'

type Fields = Readonly<Record<string, unknown>>

const isMessage = (value: Fields): value is Said =>
  typeof value['code'] === 'string' && typeof value['args'] === 'object' && Object.keys(value).length === 2

const described = (message: Said): Said => {
  const { code, args } = message
  const [text, next] = [render(message), nextStep(message)]
  return next === null ? { code, args, text } : { code, args, text, nextStep: next }
}

/** A spec contains arbitrary user values and no messages, so it isn't searched. */
const OPAQUE = 'spec'

const inList = (list: readonly unknown[]): readonly unknown[] => {
  const items = list.map(withTexts)
  return items.every((item, index) => item === list[index]) ? list : items
}

const inObject = (value: Fields): Fields => {
  let copy: Record<string, unknown> | undefined
  for (const name in value) {
    const inner = name === OPAQUE ? value[name] : withTexts(value[name])
    if (inner !== value[name]) (copy ??= { ...value })[name] = inner
  }
  return copy ?? value
}

/**
 * Adds `text`, and for findings `nextStep`, to each message in a response, for clients that don't know its
 * code. Parts without a message aren't copied.
 */
export const withTexts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return inList(value)
  return isMessage(value as Fields) ? described(value as Said) : inObject(value as Fields)
}
