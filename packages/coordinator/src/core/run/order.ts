import {
  type ErrorCode,
  isStepKind,
  type Json,
  maxDurationMs,
  MINUTE_MS,
  type Ms,
  type OrderReport,
  type StepClass,
  type Time,
} from '@drover/protocol'
import { stepDefinitionOf } from '../planner/step-of.ts'

type WorkingPhase = 'checking' | 'applying' | 'verifying' | 'undoing'
type UndoOutcome = Extract<OrderReport, { state: 'failed' }>['undone']

/** The reasons why the coordinator may stop waiting for the result of a step that it sent to a host. */
export const ABANDON_REASONS = {
  removed: 'the host was removed',
  lost: 'the host was declared lost',
  unreachable: 'the host is unreachable',
  deadline: 'no result arrived before its deadline',
} as const

export type AbandonReason = keyof typeof ABANDON_REASONS

type AbandonedState = { readonly kind: 'abandoned'; readonly at: Time; readonly reason: AbandonReason }

/** The state of an order (a signed step for one host). Times are on the coordinator's clock. */
export type OrderState =
  | { readonly kind: 'queued' }
  | { readonly kind: 'sent' | 'received'; readonly at: Time }
  | { readonly kind: WorkingPhase; readonly at: Time; readonly detail: string; readonly elapsedMs: number }
  | {
      readonly kind: 'done'
      readonly at: Time
      readonly result: Json
      readonly recovered: boolean
      readonly elapsedMs: number
    }
  | {
      readonly kind: 'failed'
      readonly at: Time
      readonly code: ErrorCode
      readonly message: string
      readonly evidence: string
      readonly undone: UndoOutcome
      readonly elapsedMs: number
    }
  | { readonly kind: 'refused'; readonly at: Time; readonly code: ErrorCode; readonly message: string }
  | { readonly kind: 'superseded'; readonly at: Time; readonly by: string }
  | AbandonedState

/**
 * An event that changes the state of an order (a signed step for one host). Reports come from the host's
 * Drover agent.
 */
export type OrderEvent =
  | { readonly kind: 'sent'; readonly at: Time }
  | { readonly kind: 'reported'; readonly at: Time; readonly report: OrderReport }
  | { readonly kind: 'superseded'; readonly at: Time; readonly by: string }
  | AbandonedState

const FINAL_STATES: readonly OrderState['kind'][] = ['done', 'failed', 'refused', 'superseded', 'abandoned']

/**
 * True once the coordinator has stopped waiting for a step's result. Later reports from the host are then
 * ignored, except that an abandoned step still accepts a late result.
 */
export const isOrderEnded = (state: OrderState): boolean => FINAL_STATES.includes(state.kind)

/** Returns why an order failed, was refused or was abandoned, and null for any other state. */
export const orderFailureOf = (state: OrderState): string | null => {
  if (state.kind === 'abandoned') return ABANDON_REASONS[state.reason]
  return 'message' in state ? state.message : null
}

/** True if the host may have started the order, so that only the host can say how it ended. */
export const isOrderStarted = (state: OrderState): boolean =>
  state.kind !== 'queued' && state.kind !== 'sent' && !isOrderEnded(state)

const applyReport = (state: OrderState, at: Time, report: OrderReport): OrderState => {
  switch (report.state) {
    case 'received':
      return isOrderStarted(state) ? state : { kind: 'received', at }
    case 'progress':
      return { kind: report.phase, at, detail: report.detail, elapsedMs: report.elapsedMs }
    case 'done':
      return {
        kind: 'done',
        at,
        result: report.result,
        recovered: report.recovered,
        elapsedMs: report.elapsedMs,
      }
    case 'failed': {
      const { code, message, evidence, undone, elapsedMs } = report
      return { kind: 'failed', at, code, message, evidence, undone, elapsedMs }
    }
    case 'refused':
      return { kind: 'refused', at, code: report.code, message: report.message }
  }
}

const afterAbandoned = (state: AbandonedState, event: OrderEvent): OrderState => {
  if (event.kind === 'abandoned') return event
  const late = event.kind === 'reported' ? applyReport(state, event.at, event.report) : state
  return isOrderEnded(late) ? late : state
}

/**
 * Applies an event to an order's state. Only an order that the host hasn't started can be superseded; a
 * running step finishes on its own.
 */
export const transitionOrder = (state: OrderState, event: OrderEvent): OrderState => {
  if (state.kind === 'abandoned') return afterAbandoned(state, event)
  if (isOrderEnded(state)) return state
  switch (event.kind) {
    case 'abandoned':
      return event
    case 'sent':
      return isOrderStarted(state) ? state : { kind: 'sent', at: event.at }
    case 'reported':
      return applyReport(state, event.at, event.report)
    case 'superseded':
      return isOrderStarted(state) ? state : { kind: 'superseded', at: event.at, by: event.by }
  }
}

/** Extra time for a step to undo its work and report the result. */
const GRACE_MS = 2 * MINUTE_MS

/**
 * How long a signed step (order) stays valid. It was planned from the state at its creation, so a host that
 * gets it later refuses it, and the planner decides again. Disruptive steps such as restarts expire soonest,
 * because they depend on which etcd members vote right now.
 */
export const orderLifetime = (stepClass: StepClass): Ms => (stepClass === 'disrupt' ? 2 : 15) * MINUTE_MS

/**
 * The time by which a step sent to a host should have ended, even if the host accepted it just before it
 * expired. A step that a connected host is running may be making progress, and so has longer.
 */
export const orderDeadline = (
  order: { readonly kind: string; readonly class: StepClass; readonly createdAt: Time },
  isRunning = false,
): Time => {
  const timeout = isStepKind(order.kind) ? stepDefinitionOf(order.kind).timeout : 0
  return (
    order.createdAt + orderLifetime(order.class) + (isRunning ? maxDurationMs(timeout) : timeout) + GRACE_MS
  )
}
