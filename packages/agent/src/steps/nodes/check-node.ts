import type { HostReader } from '../../host/host.ts'
import { checkExpectedClaim, type ExpectedClaim } from '../preconditions/claim.ts'
import { blocked, type StepCheckResult } from '../shared/step.ts'

/**
 * The check phase shared by the steps that change a Node. Verifies that this host belongs to the expected
 * cluster, then asks its API server whether the Node exists.
 */
export const checkNodeStepTarget = async (
  host: HostReader,
  params: ExpectedClaim & { readonly node: string },
): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, params)
  if (mismatch !== null) return mismatch
  const node = await host.kube.node(params.node)
  if (node === null) return blocked('step.tool', "the API server on this host isn't listing its Nodes")
  return node.is === 'absent'
    ? { is: 'satisfied', message: `there is no Node ${params.node}` }
    : { is: 'needed', message: `Node ${params.node} exists` }
}
