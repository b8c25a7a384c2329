import { createMessage, formatMessage, type Message } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { isWaitingForTurn, type Rollout, type RolloutItem } from './rollout.ts'
import { isUndecided } from './silence.ts'

export type RolloutEvent = { readonly cluster: string | null; readonly said: Message }

const stateMessageOf = ({ id, state, message, items }: Rollout): Message | null => {
  if (state === 'done') return createMessage('rollout.done', { id })
  if (state !== 'postponed') return message
  return createMessage('rollout.postponed', {
    id,
    count: items.filter((item) => isWaitingForTurn(item) || isUndecided(item)).length,
  })
}

const waveMessageOf = ({ id, wave, items }: Rollout): Message => {
  const started = items.filter((item) => item.wave === wave)
  const names = formatNameList(started.map(({ name }) => name))
  return started.some(({ isCanary }) => isCanary)
    ? createMessage('rollout.canary', { id, names })
    : createMessage('rollout.wave', { id, wave, names })
}

/** Cancelling or replacing a rollout is one event, not one for each of its clusters. */
const skipEventsOf = (id: string, { name, cluster, message }: RolloutItem): readonly RolloutEvent[] =>
  message === null ||
  message.code === 'rollout.item.cancelled' ||
  message.code === 'rollout.item.newer-rollout' ||
  message.code === 'rollout.item.patch-withdrawn'
    ? []
    : [{ cluster, said: createMessage('rollout.skipped', { id, name, why: formatMessage(message) }) }]

/** Returns the events that describe how an approved rollout has changed. */
export const eventsBetween = (before: Rollout, after: Rollout): readonly RolloutEvent[] => {
  const skippedBefore = new Set(before.items.flatMap(({ name, state }) => (state === 'skipped' ? name : [])))
  const skipped = after.items.filter(({ name, state }) => state === 'skipped' && !skippedBefore.has(name))
  const said = before.state === after.state ? null : stateMessageOf(after)
  const cluster = after.items.find(({ name }) => name === said?.args['name'])?.cluster ?? null
  return [
    ...skipped.flatMap((item) => skipEventsOf(after.id, item)),
    ...(after.wave > before.wave ? [{ cluster: null, said: waveMessageOf(after) }] : []),
    ...(said === null ? [] : [{ cluster, said }]),
  ]
}

/**
 * Builds the event for a resumed rollout. The caller passes `who`, because the rollout doesn't record who
 * resumed it.
 */
export const resumeEventsOf = (
  before: Rollout,
  { id, state }: Rollout,
  who: string,
): readonly RolloutEvent[] =>
  state === 'running' && (before.state === 'paused' || before.state === 'stopped')
    ? [{ cluster: null, said: createMessage('rollout.resumed', { id, who }) }]
    : []
