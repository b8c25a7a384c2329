import type { WaitShown } from '../resources/forecast.ts'
import { span } from './amounts.ts'
import { render } from './render.ts'

/**
 * Waits that say something of their own: that for an order tells no more than the order itself, until its
 * host falls silent.
 */
export const tellingWaits = (waits: readonly WaitShown[]): readonly WaitShown[] =>
  waits.filter(({ reason }) => reason.code !== 'wait.order')

/** Waits that nobody is asked about: a window opens in any case, and who is away holds nobody up. */
const UNASKED: readonly WaitShown['reason']['code'][] = ['wait.window', 'wait.window.renew', 'wait.away']

/** When a wait ends in a question. */
export const asksAfter = ({ reason, limitMs }: WaitShown): string =>
  UNASKED.includes(reason.code) ? '' : `; asks you after ${span(limitMs)}`

/** A wait with its age, its end and its limit. */
export const waitText = (wait: WaitShown, now: number): string =>
  `waiting ${span(now - (wait.since ?? now))}: ${render(wait.reason)}; ends when ${render(wait.endsWhen)}${asksAfter(wait)}`
