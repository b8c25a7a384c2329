import { nextStep, render, type Said } from '@drover/protocol'

type Fields = Readonly<Record<string, unknown>>

const isMessage = (value: Fields): value is Said =>
  typeof value['code'] === 'string' && typeof value['args'] === 'object' && Object.keys(value).length === 2

const described = (message: Said): Said => {
  const { code, args } = message
  const [text, next] = [render(message), nextStep(message)]
  return next === null ? { code, args, text } : { code, args, text, nextStep: next }
}

/** A spec has values that its author chose freely, and no messages. */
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
 * Adds `text`, and for a finding `nextStep`, to each message in an answer, for clients that don't know its
 * code. Parts without a message are not copied.
 */
export const withTexts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return inList(value)
  return isMessage(value as Fields) ? described(value as Said) : inObject(value as Fields)
}
