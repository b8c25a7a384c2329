import { isStepKind, type Ms, type StepClass, type Time } from '@drover/protocol'
import { stepDefinitionOf } from '../planner/step-of.ts'

const MINUTE_MS = 60_000
/** Extra time for a step to undo its work and report the result. */
const GRACE_MS = 2 * MINUTE_MS

/**
 * How long after its creation a host accepts an order. It was planned from the state of that moment, so a
 * host that gets it later refuses it, and the planner decides again. A restart depends on who votes right
 * now, and expires soonest.
 */
export const orderLifetime = (stepClass: StepClass): Ms => (stepClass === 'disrupt' ? 2 : 15) * MINUTE_MS

/** When an order should have ended even if its host accepted it at the last moment. */
export const orderDeadline = (order: {
  readonly kind: string
  readonly class: StepClass
  readonly createdAt: Time
}): Time =>
  order.createdAt +
  orderLifetime(order.class) +
  (isStepKind(order.kind) ? stepDefinitionOf(order.kind).timeout : 0) +
  GRACE_MS
