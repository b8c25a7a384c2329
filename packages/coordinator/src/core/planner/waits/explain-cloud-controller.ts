import { createMessage, formatMessage, type PlannerInput, type Wait } from '@drover/protocol'
import { bootstrapAddonsOf } from '@drover/protocol/spec'
import { awaitsCloudController } from '../cluster-state/cloud-controller.ts'

/**
 * If the spec doesn't install the cloud's controller, that is the likely reason why an add-on's pods don't
 * start.
 */
export const explainCloudController = (input: PlannerInput, wait: Wait): Wait =>
  wait.kind === 'manifest' &&
  awaitsCloudController(input, input.resolved.seed) &&
  bootstrapAddonsOf(input.spec).length === 0
    ? { ...wait, reason: createMessage('wait.cloud-controller', { wait: formatMessage(wait.reason) }) }
    : wait
