import { DroverError } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { checkNodeStepTarget, cordonAndUnlabel } from './nodes.ts'
import type { StepContext, StepModule } from '../shared/step.ts'

const staysCordoned = async (host: HostReader, { params }: StepContext<'node.cordon'>): Promise<boolean> => {
  const node = await host.kube.node(params.node)
  return node !== null && node.is !== 'open' && !node.isDrained
}

/** Cordons a Node without Drover's drain label, so that no run uncordons it. */
export const nodeCordonStep: StepModule<'node.cordon'> = {
  check: async (host, context) => {
    const found = await checkNodeStepTarget(host, context.params)
    return found.is === 'needed' && (await staysCordoned(host, context))
      ? { is: 'satisfied', message: `Node ${context.params.node} is cordoned` }
      : found
  },
  apply: async (host, { params }) => {
    await cordonAndUnlabel(host, params.node)
    return null
  },
  verify: async (host, context) => {
    if (await staysCordoned(host, context)) return {}
    throw new DroverError('step.tool', `can't tell whether Node ${context.params.node} stays cordoned`)
  },
  undo: 'nothing-to-undo',
}
