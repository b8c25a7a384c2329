import { DRAINED_LABEL, DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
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

const kubectl = async (host: HostWriter, args: readonly string[], failed: string): Promise<void> => {
  const { code, stderr } = await host.kube.kubectl(args)
  if (code !== 0) throw new DroverError('step.tool', failed, { evidence: stderr })
}

/**
 * Labels a Node that Drover is about to cordon. The label lets Drover uncordon it later, even if this step is
 * interrupted.
 */
export const addDrainLabel = async (host: HostWriter, node: string): Promise<void> => {
  if ((await host.kube.node(node))?.isDrained === true) return
  await kubectl(
    host,
    ['label', 'node', node, `${DRAINED_LABEL}=upgrade`, '--overwrite'],
    `couldn't label Node ${node}, so it wasn't drained`,
  )
}

const removeDrainLabel = async (host: HostWriter, node: string): Promise<void> => {
  if ((await host.kube.node(node))?.isDrained === false) return
  await kubectl(host, ['label', 'node', node, `${DRAINED_LABEL}-`], `Node ${node} still has its label`)
}

export const cordon = (host: HostWriter, node: string): Promise<void> =>
  kubectl(host, ['cordon', node], `Node ${node} still accepts pods`)

/** Cordons a Node and then removes Drover's drain label, if it has one. */
export const cordonAndUnlabel = async (host: HostWriter, node: string): Promise<void> => {
  await cordon(host, node)
  await removeDrainLabel(host, node)
}

/** Uncordons a Node and then removes Drover's drain label, if it has one. */
export const uncordonAndUnlabel = async (host: HostWriter, node: string): Promise<void> => {
  await kubectl(host, ['uncordon', node], `Node ${node} is still cordoned`)
  await removeDrainLabel(host, node)
}
