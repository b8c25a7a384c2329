import { isStepKind, type Ms, type StepClass, type Time, maxDurationMs } from '@drover/protocol'
import { stepDefinitionOf } from '../planner/step-of.ts'

const MINUTE_MS = 60_000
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
