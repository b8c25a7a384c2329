import { shellQuote } from '../text/shell-quote.ts'
import type { RolloutItemResponse } from './rollout.ts'

type StoppedRollout = {
  readonly id: string
  readonly items: readonly Pick<RolloutItemResponse, 'name' | 'cluster' | 'state' | 'message' | 'run'>[]
  readonly message: RolloutItemResponse['message']
}

/** Returns the ways to go on from a stopped rollout, each a line that ends with its command. */
export const nextStepsOf = ({ id, items, message }: StoppedRollout): readonly string[] => {
  const failed = items.filter(({ state, name }) => state === 'failed' || name === message?.args['name'])
  const [first] = failed
  const resume = `drover rollout resume ${id}`
  if (first === undefined) return [`To continue: ${resume}`]
  const names = failed.map(({ name }) => name)
  const see = first.cluster === null ? 'drover get hosts' : `drover status ${first.cluster}`
  return [
    first.message?.code === 'rollout.item.not-approved'
      ? `To review its new plan: drover plan -f ${shellQuote(String(first.message.args['file']))}`
      : `To see what is wrong: ${see}`,
    `To try again once that is fixed: ${resume}`,
    `To go on without ${names.length === 1 ? first.name : 'the failed ones'}: ${resume} --skip ${shellQuote(names.join(','))}`,
    `To end the rollout: drover rollout cancel ${id}`,
  ]
}
