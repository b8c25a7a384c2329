import { DRAINED_LABEL, DroverError } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'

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

/** Cordons a Node and then removes Drover's drain label, if it has one. */
export const cordonAndUnlabel = async (host: HostWriter, node: string): Promise<void> => {
  await kubectl(host, ['cordon', node], `Node ${node} still accepts pods`)
  await removeDrainLabel(host, node)
}

/** Uncordons a Node and then removes Drover's drain label, if it has one. */
export const uncordonAndUnlabel = async (host: HostWriter, node: string): Promise<void> => {
  await kubectl(host, ['uncordon', node], `Node ${node} is still cordoned`)
  await removeDrainLabel(host, node)
}
