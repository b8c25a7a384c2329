import { DroverError } from '@drover/protocol'
import {
  buildLabelsPatch,
  hasDesiredLabels,
  type LabelledNode,
  LabelledNodeSchema,
} from '../../core/kubernetes/managed-labels.ts'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { checkNodeStepTarget } from './nodes.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'node.label'>

/**
 * How often to try the patch. It can conflict with the kubelet's and controllers' writes to the Node, so it
 * is recomputed for each attempt.
 */
const MAX_ATTEMPTS = 5

const readNode = async (host: HostReader, node: string): Promise<LabelledNode | null> => {
  const response = await host.kube.getAsAdmin(`/api/v1/nodes/${node}`)
  return response?.status === 200 ? parseJsonAs(LabelledNodeSchema, response.body) : null
}

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const found = await checkNodeStepTarget(host, params)
  if (found.is !== 'needed') return found
  const node = await readNode(host, params.node)
  return node !== null && hasDesiredLabels(node, params)
    ? { is: 'satisfied', message: `Node ${params.node} has the labels and taints of the spec` }
    : found
}

const apply = async (host: HostWriter, { params }: Context): Promise<null> => {
  let evidence = ''
  const isSet = await poll(host, { intervalMs: 500, retries: MAX_ATTEMPTS - 1 }, async () => {
    const node = await readNode(host, params.node)
    if (node === null) return false
    if (hasDesiredLabels(node, params)) return true
    const patch = JSON.stringify(buildLabelsPatch(node, params))
    const ran = await host.kube.kubectl(['patch', 'node', params.node, '--type=merge', `--patch=${patch}`])
    evidence = ran.stderr
    return ran.code === 0
  })
  if (isSet) return null
  throw new DroverError('step.tool', `couldn't set the labels and taints of Node ${params.node}`, {
    evidence,
  })
}

const verify: StepModule<'node.label'>['verify'] = async (host, { params }) => {
  if ((await host.kube.node(params.node))?.is === 'absent') return {}
  const node = await readNode(host, params.node)
  if (node === null || !hasDesiredLabels(node, params))
    throw new DroverError('step.tool', `Node ${params.node} doesn't have the labels and taints of the spec`)
  return {}
}

/** Applies the spec's labels and taints to a Node and removes those that Drover set earlier, in one patch. */
export const nodeLabelStep: StepModule<'node.label'> = {
  check,
  apply,
  verify,
  undo: 'nothing-to-undo',
}
