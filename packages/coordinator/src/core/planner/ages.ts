// A plan may be read hours after it was made, so its findings store times, and get their ages when shown.
import type { Message, Time } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'

/** Returns what stands in a finding's argument for the age of this time. */
export const ageWhenShown = (at: Time): string => `{age:${String(Math.round(at))}}`

export const withAges = (message: Message, now: Time): Message => {
  const fill = (text: string): string =>
    text.replaceAll(/\{age:(\d+)\}/g, (_, at: string) => formatDuration(now - Number(at)))
  const args = Object.entries(message.args).map(
    ([name, value]) => [name, typeof value === 'string' ? fill(value) : value] as const,
  )
  return { ...message, args: Object.fromEntries(args) }
}
