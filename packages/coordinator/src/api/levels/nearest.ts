import { type ErrorCode, ERRORS, remedyFor, formatMessage, type Message } from '@drover/protocol'
import { isInformationalFinding } from '@drover/protocol/summary'

/**
 * Maps each state or kind that an older API level lacks to the nearest older values, best first. The first
 * one that the client accepts for that field is sent. A test reports any new value that needs an entry.
 */
const NEAREST: Readonly<Record<string, readonly string[]>> = {
  // A step's state: old clients see an abandoned step as failed.
  abandoned: ['failed'],
  // A paused run is shown to old clients as `asking` (needs attention): both need the operator, and `drover
  // retry` continues both.
  paused: ['asking'],
  // A rotation request is shown to old clients as a snapshot request, because a rotation begins with a
  // snapshot.
  rotate: ['snapshot'],
  // So are the maintenance requests, for lack of a nearer kind that destroys nothing.
  reboot: ['snapshot'],
  drain: ['snapshot'],
  uncordon: ['snapshot'],
  'os-update': ['snapshot'],
  // The role that can only plan is shown as the nearest one with fewer permissions.
  planner: ['viewer'],
  // Old clients see a cached Helm chart as an image archive.
  chart: ['images'],
}

/** The generic error code for each HTTP status. The message and remedy keep the details. */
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

/** Returns the accepted value nearest to a newer one, or undefined if there is none. */
export const nearestOlderValue = (value: string, accepted: ReadonlySet<unknown>): string | undefined =>
  (Object.hasOwn(NEAREST, value) ? NEAREST[value] : generalError(value))?.find((older) => accepted.has(older))

/**
 * Converts a message whose code an old client doesn't know. Old clients format messages from their own
 * templates, so the text is passed as an argument of a code that they know: `near.state` ("{state}"), or at
 * level 1 `order.sent` ("{kind} sent to {host}"). The real code and the plain text are in `args.code` and
 * `args.text`.
 */
export const toMessageForOldClient = (message: Message, level: number): Message => {
  const next = remedyFor(message)
  const text =
    next === null || isInformationalFinding(message)
      ? formatMessage(message)
      : `${formatMessage(message)}; next: ${next}`
  const args = { code: message.code, text }
  return level === 1
    ? { code: 'order.sent', args: { kind: `${text} (as text`, host: 'an older client)', ...args } }
    : { code: 'near.state', args: { state: text, ...args } }
}
