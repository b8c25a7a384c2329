import { type ErrorCode, ERRORS, nextStep, render, type Said } from '@drover/protocol'

/**
 * For each state or kind that a closed level lacks, the nearest older ones, best first. The first that the
 * client accepts at that place is sent. A test names every new value that needs an entry.
 */
const NEAREST: Readonly<Record<string, readonly string[]>> = {
  // order state
  abandoned: ['failed'],
  // run state: it needs a person too, and `drover retry` continues it
  paused: ['asking'],
  // request kind: a rotation begins with one
  rotate: ['snapshot'],
  // artifact kind
  chart: ['images'],
}

/** The general error code of each status. Message and remedy keep the details. */
const ERROR_BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  401: 'auth.missing',
  403: 'auth.forbidden',
  404: 'resource.unknown',
  409: 'resource.conflict',
  410: 'resource.unknown',
  429: 'request.rate',
}

const generalError = (code: string): readonly string[] => {
  if (!Object.hasOwn(ERRORS, code)) return []
  const { status } = ERRORS[code as ErrorCode]
  return [ERROR_BY_STATUS[status] ?? (status < 500 ? 'request.invalid' : 'internal')]
}

/** The accepted value that is nearest to a newer one; undefined where there is none. */
export const nearestValue = (value: string, accepted: ReadonlySet<unknown>): string | undefined =>
  (Object.hasOwn(NEAREST, value) ? NEAREST[value] : generalError(value))?.find((older) => accepted.has(older))

/** The next step of a finding that only informs. */
const NO_ACTION = 'nothing to do'

/**
 * A message with a newer code, as an old code whose sentence shows its text. Released clients format messages
 * from their own table, where `near.state` is "{state}". Level 1 has no such sentence; the least misleading
 * one is "{kind} sent to {host}". Programs find the real code and the plain text in the arguments.
 */
export const asOldMessage = (message: Said, level: number): Said => {
  const next = nextStep(message)
  const text = next === null || next === NO_ACTION ? render(message) : `${render(message)}; next: ${next}`
  const args = { code: message.code, text }
  return level === 1
    ? { code: 'order.sent', args: { kind: `${text} (as text`, host: 'an older client)', ...args } }
    : { code: 'near.state', args: { state: text, ...args } }
}
