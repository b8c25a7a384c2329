import { createMessage, formatMessage, type PlannerInput, type Wait } from '@drover/protocol'
import { bootstrapAddonsOf, otherCniOf } from '@drover/protocol/spec'
import { awaitsCloudController, hasReadyNode } from '../cluster-state/node-readiness.ts'
import type { Member } from '../cluster-state/members.ts'
import { WAIT_LIMITS_MS, waitNodeReady } from './wait.ts'

/** A plan predicts nothing about a new Node, and a real one that is missing has another problem than its CNI. */
const mayLackCni = ({ isPredicted }: PlannerInput, { own, external }: Member): boolean =>
  own.k3s?.state === 'active' && (external.node === 'notReady' || isPredicted === true)

/**
 * Waits until a Node is Ready. Without flannel that takes another CNI, and as long as the operator may still
 * have to install it, the wait has no limit.
 */
export const waitNodeReadyOrCni = (input: PlannerInput, member: Member): Wait => {
  const wait = waitNodeReady(member)
  const cni = otherCniOf(input.spec)
  if (cni === null || !mayLackCni(input, member)) return wait
  return cni.addon === undefined && !hasReadyNode(input)
    ? {
        ...wait,
        kind: 'cni',
        key: `cni@${member.id}`,
        reason: createMessage('wait.cni'),
        endsWhen: createMessage('wait.cni.ends', { cluster: input.spec.cluster }),
        limit: WAIT_LIMITS_MS.operator,
      }
    : {
        ...wait,
        key: `cni-pod@${member.id}`,
        reason: createMessage('wait.cni.pods'),
        endsWhen: createMessage('wait.cni.pods.ends'),
        limit: WAIT_LIMITS_MS.cni,
      }
}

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
