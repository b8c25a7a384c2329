import { DroverError } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { checkNodeStepTarget, uncordonAndUnlabel } from './nodes.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'node.uncordon'>

const isDone = async (host: HostReader, { node: name, always }: Context['params']): Promise<boolean> => {
  const node = await host.kube.node(name)
  return node !== null && !node.isDrained && (always !== true || node.is !== 'cordoned')
}

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const found = await checkNodeStepTarget(host, params)
  if (found.is !== 'needed') return found
  return (await isDone(host, params))
    ? { is: 'satisfied', message: `Drover hasn't cordoned Node ${params.node}` }
    : found
}

const verify: StepModule<'node.uncordon'>['verify'] = async (host, { params }) => {
  if (!(await isDone(host, params)))
    throw new DroverError('step.tool', `can't tell whether Node ${params.node} accepts pods again`)
  return {}
}

/** Uncordons a Node that Drover drained. Any other cordon stays, unless `always` is set. */
export const nodeUncordonStep: StepModule<'node.uncordon'> = {
  check,
  apply: async (host, { params }) => {
    await uncordonAndUnlabel(host, params.node)
    return null
  },
  verify,
  undo: 'nothing-to-undo',
}
