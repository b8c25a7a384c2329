import { shellQuote } from '../text/shell-quote.ts'
import type { Message } from '../message.ts'
import type { RolloutItemResponse } from './rollout.ts'
import { DEFAULT_STRATEGY, type RolloutStrategy } from './strategy.ts'

type StoppedRollout = {
  readonly id: string
  readonly strategy: RolloutStrategy
  readonly items: readonly Pick<RolloutItemResponse, 'name' | 'cluster' | 'state' | 'message' | 'run'>[]
  readonly message: RolloutItemResponse['message']
}

const flagsOf = ({ canary, waveSize, waveWaitSeconds }: RolloutStrategy): readonly string[] => [
  ...(canary === DEFAULT_STRATEGY.canary ? [] : [`--canary ${[canary].flat().join(',')}`]),
  ...(waveSize === DEFAULT_STRATEGY.waveSize ? [] : [`--wave-size ${String(waveSize)}`]),
  ...(waveWaitSeconds === DEFAULT_STRATEGY.waveWaitSeconds
    ? []
    : [`--wave-wait ${String(waveWaitSeconds)}s`]),
]

/**
 * Returns the commands to review and approve new plans. Applying the folder again replaces the rollout. That
 * command is omitted for messages from before 0.16.0, which don't name the folder.
 */
const replanStepsOf = (
  { file, folder, upgrade }: Message['args'],
  strategy: RolloutStrategy,
): readonly string[] => {
  const review = `To review its new plan: drover plan -f ${shellQuote(String(file))}`
  if (folder === undefined) return [review]
  const words = [
    shellQuote(String(folder)),
    ...(upgrade === undefined ? [] : ['--upgrade']),
    ...flagsOf(strategy),
  ]
  return [review, `To approve the new plans and continue: drover apply -f ${words.join(' ')}`]
}

/** Returns the ways to continue a stopped rollout, as lines that each end with a command. */
export const nextStepsOf = ({ id, items, message, strategy }: StoppedRollout): readonly string[] => {
  const failed = items.filter(({ state, name }) => state === 'failed' || name === message?.args['name'])
  const [first] = failed
  const resume = `drover rollout resume ${id}`
  if (first === undefined) return [`To continue: ${resume}`]
  const names = failed.map(({ name }) => name)
  const see = first.cluster === null ? 'drover get hosts' : `drover status ${first.cluster}`
  const excess = first.message?.code === 'rollout.item.not-approved' ? first.message.args : undefined
  return [
    ...(excess === undefined ? [`To see what is wrong: ${see}`] : replanStepsOf(excess, strategy)),
    // `changed` lists what has changed since the approval. The approved plan can then never match again, so a
    // retry isn't offered.
    ...(excess?.['changed'] === undefined ? [`To try again once that is fixed: ${resume}`] : []),
    `To go on without ${names.length === 1 ? first.name : 'the failed ones'}: ${resume} --skip ${shellQuote(names.join(','))}`,
    `To end the rollout: drover rollout cancel ${id}`,
  ]
}
