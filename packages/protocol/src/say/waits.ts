import type { WaitShown } from '../resources/forecast.ts'
import { span } from './amounts.ts'
import { render } from './render.ts'

/**
 * Drops waits for a running order, which add nothing to the order's own status unless its host becomes
 * unreachable.
 */
export const tellingWaits = (waits: readonly WaitShown[]): readonly WaitShown[] =>
  waits.filter(({ reason }) => reason.code !== 'wait.order')

/**
 * These waits never need the operator: an upgrade window always opens eventually, and an offline host doesn't
 * block the others.
 */
const UNASKED: readonly WaitShown['reason']['code'][] = ['wait.window', 'wait.window.renew', 'wait.away']

/**
 * Describes when a wait times out and needs the operator's attention. Returns an empty string for a wait that
 * never does.
 */
export const asksAfter = ({ reason, limitMs }: WaitShown): string =>
  UNASKED.includes(reason.code) ? '' : `; asks you after ${span(limitMs)}`

/** Formats a wait with its duration, reason, end condition and time limit. */
export const waitText = (wait: WaitShown, now: number): string =>
  `waiting ${span(now - (wait.since ?? now))}: ${render(wait.reason)}; ends when ${render(wait.endsWhen)}${asksAfter(wait)}`
