import {
  type ActionKey,
  ERRORS,
  type ErrorCode,
  type HostId,
  formatMessage,
  type Run,
  type RunState,
  type Message,
  type AttemptCounts,
  createMessage,
} from '@drover/protocol'

type Counts = {
  readonly actions: number
  readonly waits: number
  readonly open: number
  readonly left?: readonly HostId[]
}

/** An event in a run's state machine. */
export type RunEvent =
  /**
   * A reconciler pass finished, with these numbers of actions, waits and steps in flight, and these offline
   * agents skipped.
   */
  | ({ readonly kind: 'planned' } & Counts)
  | { readonly kind: 'sent'; readonly keys: readonly ActionKey[] }
  | { readonly kind: 'order-done'; readonly key: ActionKey }
  | {
      readonly kind: 'order-failed'
      readonly isTolerated?: boolean
      /** The run does its other work before it stops for this failure. */
      readonly isDeferred?: boolean
      readonly key: ActionKey
      readonly code: ErrorCode
      readonly said: Message
    }
  | { readonly kind: 'asks'; readonly said: Message; readonly cause?: 'offline' | 'wait' }
  | { readonly kind: 'fatal'; readonly said: Message }
  | { readonly kind: 'paused'; readonly by: string }
  /** A shutdown has taken the run's place, until the hosts are on again. */
  | { readonly kind: 'interrupted' }
  | { readonly kind: 'cancelled'; readonly by: string }
  | { readonly kind: 'superseded'; readonly by: string }
  | { readonly kind: 'retried' }

/** Creates the run for a plan that was just approved. */
export const startRun = (id: string, planId: string): Run => ({
  id,
  planId,
  attempts: {},
  state: { kind: 'running' },
})

export const PAUSED_BY_RESTORE: RunState = {
  kind: 'paused',
  said: createMessage('run.paused.restore'),
  cause: 'database-restore',
}

export const PAUSED_BY_SHUTDOWN: RunState = {
  kind: 'paused',
  said: createMessage('run.paused.shutdown'),
  cause: 'shutdown',
}

/** True while the run (the execution of an approved plan) may send steps to hosts. */
export const isRunActive = ({ state }: Pick<Run, 'state'>): boolean =>
  state.kind === 'running' || state.kind === 'waiting'

/** True for a run that a shutdown has paused. It continues by itself once the hosts are on again. */
export const isRunInterrupted = ({ state }: Pick<Run, 'state'>): boolean =>
  state.kind === 'paused' && state.cause === 'shutdown'

/** True if the run can't be resumed: it is done, or a newer approval superseded it. */
export const isRunOver = ({ state }: Pick<Run, 'state'>): boolean =>
  state.kind === 'done' || state.kind === 'superseded'

/** True if a run has been stopped or replaced before it was done. */
export const hasRunStopped = (run: Pick<Run, 'state'> | undefined): boolean =>
  run !== undefined && run.state.kind !== 'done' && !isRunActive(run)

/** Returns the offline agents that a run finished without. They get the missed changes when they are back. */
export const agentsSkippedBy = ({ state }: Pick<Run, 'state'>): readonly HostId[] =>
  state.kind === 'done' ? (state.left ?? []) : []

/**
 * Returns a run as it is stored. A finished run drops its attempt counts, whose keys contain each step's full
 * params.
 */
export const compactRun = <R extends Run>(run: R): R => (isRunOver(run) ? { ...run, attempts: {} } : run)

/** True if `retry` can resume the run: it is cancelled, paused, failed or waiting for the operator. */
export const canRetryRun = (run: Pick<Run, 'state'>): boolean => !isRunActive(run) && !isRunOver(run)

const NO_ATTEMPTS: AttemptCounts = { sent: 0, done: 0, failed: 0 }

const countAttempts = (run: Run, keys: readonly ActionKey[], counter: 'sent' | 'done' | 'failed'): Run => {
  const attempts = { ...run.attempts }
  for (const key of keys) {
    const before = attempts[key] ?? NO_ATTEMPTS
    attempts[key] = { ...before, [counter]: before[counter] + 1 }
  }
  return { ...run, attempts }
}

/** Raises a run's counts of successes to those of its orders, which are stored before the run is. */
export const countSuccesses = <R extends Run>(run: R, succeeded: readonly ActionKey[]): R => {
  const attempts = { ...run.attempts }
  for (const [key, { length }] of Map.groupBy(succeeded, (one) => one)) {
    const stored = attempts[key] ?? NO_ATTEMPTS
    attempts[key] = { ...stored, done: Math.max(stored.done, length) }
  }
  return { ...run, attempts }
}

const withState = (run: Run, state: RunState): Run => ({ ...run, state })

const onRoundPlanned = (run: Run, { actions, waits, open, left = [] }: Counts): Run => {
  if (!isRunActive(run)) return run
  if (actions + open > 0) return withState(run, { kind: 'running' })
  if (waits > 0) return withState(run, { kind: 'waiting' })
  return withState(run, left.length === 0 ? { kind: 'done' } : { kind: 'done', left })
}

/**
 * The error codes that mean that k3s didn't come up after a change. Only the operator may send such a change
 * again.
 */
const BAD_CHANGE_CODES: ReadonlySet<ErrorCode> = new Set(['k3s.rolled-back', 'k3s.no-rollback'])

/**
 * A non-retryable failure stops the run until the operator has looked at it. If k3s doesn't come up on an
 * agent that the run finished without, the finished run is marked as failed. Otherwise that agent would get
 * the same change again when it catches up.
 */
const onOrderFailed = (run: Run, event: Extract<RunEvent, { kind: 'order-failed' }>): Run => {
  const next = countAttempts(run, [event.key], 'failed')
  if (agentsSkippedBy(run).length > 0 && BAD_CHANGE_CODES.has(event.code))
    return withState(next, { kind: 'failed', said: event.said })
  if (!isRunActive(run) || event.isTolerated === true || ERRORS[event.code].retryable) return next
  if (event.isDeferred !== true) return withState(next, { kind: 'asking', said: event.said })
  const counts = { ...(next.attempts[event.key] ?? NO_ATTEMPTS), error: event.said }
  return { ...next, attempts: { ...next.attempts, [event.key]: counts } }
}

const stopIfActive = (run: Run, state: RunState): Run => (isRunActive(run) ? withState(run, state) : run)

/**
 * Resumes a stopped run. It resets each action's send and failure counts, but an action that succeeded still
 * counts as sent once.
 */
const onRetry = (run: Run): Run => {
  const attempts = Object.entries(run.attempts).map(
    ([key, { done }]) => [key, { sent: Math.min(done, 1), done, failed: 0 }] as const,
  )
  return { ...run, attempts: Object.fromEntries(attempts), state: { kind: 'running' } }
}

type Handlers = { readonly [K in RunEvent['kind']]: (run: Run, event: Extract<RunEvent, { kind: K }>) => Run }

const endRun = (run: Run, event: { readonly kind: 'cancelled' | 'superseded'; readonly by: string }): Run =>
  isRunOver(run) ? run : withState(run, { kind: event.kind, by: event.by })

const HANDLERS: Handlers = {
  planned: onRoundPlanned,
  sent: (run, { keys }) => countAttempts(run, keys, 'sent'),
  'order-done': (run, { key }) => countAttempts(run, [key], 'done'),
  'order-failed': onOrderFailed,
  asks: (run, event) => stopIfActive(run, { ...event, kind: 'asking' }),
  fatal: (run, { said: message }) => stopIfActive(run, { kind: 'failed', said: message }),
  paused: (run, { by }) =>
    isRunActive(run) || isRunInterrupted(run)
      ? withState(run, { kind: 'paused', said: createMessage('run.paused', { who: by }) })
      : run,
  interrupted: (run) => stopIfActive(run, PAUSED_BY_SHUTDOWN),
  cancelled: endRun,
  superseded: endRun,
  retried: (run) => (canRetryRun(run) ? onRetry(run) : run),
}

/**
 * Applies an event to a run, ignoring events that are invalid in its state. Steps that end after a cancel are
 * still counted.
 */
export const transitionRun = (run: Run, event: RunEvent): Run =>
  (HANDLERS[event.kind] as (run: Run, event: RunEvent) => Run)(run, event)

/**
 * Explains why an action needs the operator: it failed or was repeated too often, or isn't in the approved
 * plan.
 */
export const approvalNeededMessage = (
  run: Run,
  action: { readonly key: ActionKey; readonly kind: string },
  host: string,
): Message => {
  const { failed: failures, done } = run.attempts[action.key] ?? NO_ATTEMPTS
  if (failures > 0)
    return createMessage('run.asks.again', {
      kind: action.kind,
      host,
      failed: failures,
      message: formatMessage(createMessage('run.limit')),
    })
  return done > 0
    ? createMessage('run.asks.undone', { kind: action.kind, host, done })
    : createMessage('run.asks.new', { kind: action.kind, host })
}
