import type { HostReader } from '../../host/host.ts'
import { matchClaim, type ExpectedClaim } from '../preconditions/claim.ts'
import { blocked, type StepCheckResult } from '../shared/step.ts'

/**
 * The check phase shared by the steps that change a Node. Verifies that this host belongs to the expected
 * cluster, then asks its API server whether the Node exists.
 */
export const checkNodeStepTarget = async (
  host: HostReader,
  params: ExpectedClaim & { readonly node: string },
): Promise<StepCheckResult> => {
  const claim = await matchClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  const node = await host.kube.node(params.node)
  if (node === null) return blocked('step.tool', "the API server on this host isn't listing its Nodes")
  return node.is === 'absent'
    ? { is: 'satisfied', said: `there is no Node ${params.node}` }
    : { is: 'needed', said: `Node ${params.node} exists` }
}
