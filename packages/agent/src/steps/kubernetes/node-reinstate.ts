import { DroverError } from '@drover/protocol'
import {
  buildReinstatePatch,
  findReasonToStayOff,
  isDeclaredOff,
} from '../../core/kubernetes/out-of-service.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { checkNodeStepTarget } from './nodes.ts'
import { patchServiceNode, readServiceNode, watchLease } from './service-node.ts'
import type { StepContext, StepModule } from '../shared/step.ts'

const isStillOff = async (host: HostReader, name: string): Promise<boolean> => {
  const node = await readServiceNode(host, name)
  return node !== null && isDeclaredOff(node)
}

/**
 * Watching the Lease also gives a kubelet that has just returned the time to learn which of its pods were
 * deleted.
 */
const apply = async (host: HostWriter, { params }: StepContext<'node.reinstate'>): Promise<true> => {
  const { node: name, always = false } = params
  const isLeaseRenewed = !always && (await watchLease(host, name))
  await patchServiceNode(host, name, (node) => {
    if (!isDeclaredOff(node)) return null
    const reason = always ? null : findReasonToStayOff(node, isLeaseRenewed)
    if (reason !== null)
      throw new DroverError('declare-off.not-back', `${name} stays out of service: ${reason}`)
    return buildReinstatePatch(node)
  })
  return true
}

/** Removes the out-of-service taint that Drover gave a Node. */
export const nodeReinstateStep: StepModule<'node.reinstate'> = {
  check: async (host, { params }) => {
    const found = await checkNodeStepTarget(host, params)
    return found.is === 'needed' && !(await isStillOff(host, params.node))
      ? { is: 'satisfied', message: `Node ${params.node} isn't declared off` }
      : found
  },
  apply,
  verify: async (host, { params }, receipt) => {
    if (await isStillOff(host, params.node))
      throw new DroverError('step.tool', `Node ${params.node} still has the out-of-service taint`)
    return { wasOff: receipt === true }
  },
  undo: 'nothing-to-undo',
}
