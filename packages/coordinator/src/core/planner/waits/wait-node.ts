import { createMessage, formatMessage, type PlannerInput, type Wait } from '@drover/protocol'
import { bootstrapAddonsOf, otherCniOf } from '@drover/protocol/spec'
import { awaitsCloudController, hasReadyNode } from '../cluster-state/node-readiness.ts'
import type { Member } from '../cluster-state/members.ts'
import { WAIT_LIMITS_MS, waitNodeReady } from './wait.ts'

/**
 * True if k3s runs and its Node is NotReady. A plan preview can't predict a new Node's state, so there a
 * running k3s is enough. A real Node that is missing doesn't count, because the CNI isn't the cause.
 */
const mayLackCni = ({ isPredicted }: PlannerInput, { own, external }: Member): boolean =>
  own.k3s?.state === 'active' && (external.node === 'notReady' || isPredicted === true)

/**
 * Waits until a Node is Ready, which needs another CNI if flannel is off. The wait has no time limit while
 * the operator may still have to install that CNI.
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
 * Adds the likely cause to the wait for an add-on, if the cluster needs a cloud controller manager that the
 * spec doesn't install.
 */
export const explainCloudController = (input: PlannerInput, wait: Wait): Wait =>
  wait.kind === 'manifest' &&
  awaitsCloudController(input, input.resolved.seed) &&
  bootstrapAddonsOf(input.spec).length === 0
    ? { ...wait, reason: createMessage('wait.cloud-controller', { wait: formatMessage(wait.reason) }) }
    : wait
