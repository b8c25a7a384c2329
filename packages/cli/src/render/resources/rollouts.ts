import { formatMessage } from '@drover/protocol'
import {
  type RolloutItemResponse,
  type RolloutResponse,
  type RolloutStrategy,
  type RolloutSummary,
  waveSizeOf,
} from '@drover/protocol/rollouts'
import { formatDuration, formatNameList, pluralize } from '@drover/protocol/summary'
import { sanitizeLine } from '../../sanitize-text.ts'
import type { ResourceListing } from '../text/list-output.ts'
import { renderTable } from '../text/columns.ts'
import { formatAge, formatInterval } from '../text/units.ts'

/** Describes the order of a rollout that changes `total` clusters, as a sentence. */
export const describeStrategy = (strategy: RolloutStrategy, total: number): string => {
  const { canary, waveWaitSeconds } = strategy
  const first = typeof canary === 'number' ? pluralize(canary, 'cluster') : formatNameList(canary)
  const waves = `waves of ${String(waveSizeOf(strategy, total))}`
  const wait =
    waveWaitSeconds === 0 ? 'no waiting time' : `${formatInterval(waveWaitSeconds * 1000)} of waiting`
  return `${canary === 0 ? 'No canary;' : `Canary: ${first}. Then`} ${waves}, with ${wait} between them.`
}

const countChanged = ({ counts }: RolloutSummary): number => counts.done + counts.watching

const countAll = ({ counts }: RolloutSummary): number =>
  Object.values(counts).reduce((sum, count) => sum + count, 0) - counts.unchanged

/** Sums up the items, as in "12 of 300 done, 10 in progress, 1 failed". */
export const describeCounts = (rollout: RolloutSummary): string => {
  const { starting, running, verifying, failed, postponed, skipped } = rollout.counts
  const others = Object.entries({ 'in progress': starting + running + verifying, failed, postponed, skipped })
  return [
    `${String(countChanged(rollout))} of ${String(countAll(rollout))} done`,
    ...others.flatMap(([label, count]) => (count === 0 ? [] : [`${String(count)} ${label}`])),
  ].join(', ')
}

const messageOf = ({ message }: Pick<RolloutSummary, 'message'>): string =>
  message === null ? '' : sanitizeLine(formatMessage(message))

export const rolloutListing = (now: number): ResourceListing<RolloutSummary> => ({
  name: ({ id }) => id,
  none: 'No rollouts yet. To start one: drover apply -f DIR',
  columns: [
    ['ID', ({ id }) => id],
    ['CHANGE', ({ title }) => sanitizeLine(title)],
    ['STATE', ({ state }) => state],
    ['PROGRESS', describeCounts],
    ['CREATED', ({ createdAt }) => formatAge(now, createdAt)],
  ],
  wide: [
    ['WAVE', ({ wave }) => String(wave)],
    ['APPROVED BY', ({ approvedBy }) => approvedBy ?? '-'],
    ['MESSAGE', (rollout) => messageOf(rollout) || '-'],
  ],
})

const waveOf = ({ wave, isCanary }: RolloutItemResponse): string =>
  isCanary ? 'canary' : String(wave ?? '-')

/** Without `all`, the items with the same wave, state and message share a row. */
const itemTable = (items: readonly RolloutItemResponse[], all: boolean): string => {
  const keyOf = (item: RolloutItemResponse): string =>
    all || item.state === 'failed'
      ? item.name
      : [item.wave, item.state, item.state === 'postponed' ? item.message?.code : messageOf(item)].join()
  const inOrder = items.toSorted((a, b) => (a.wave ?? Number.MAX_VALUE) - (b.wave ?? Number.MAX_VALUE))
  const rows = [...Map.groupBy(inOrder, keyOf).values()].flatMap(([first, ...others]) => {
    if (first === undefined) return []
    const isShared = others.every((item) => messageOf(item) === messageOf(first))
    const names = formatNameList([first, ...others].map(({ name }) => name))
    const details = isShared ? messageOf(first) : `${messageOf(first)}, …`
    return [[waveOf(first), names, first.state, others.length === 0 ? (first.run ?? '-') : '-', details]]
  })
  return renderTable(['WAVE', 'CLUSTERS', 'STATE', 'RUN', 'DETAILS'], rows)
}

export const renderRollout = (
  rollout: RolloutResponse,
  { now, all }: { readonly now: number; readonly all: boolean },
): string => {
  const { id, title, state, waitEndsAt, approvedBy, createdAt } = rollout
  const isWaiting = state === 'running' && waitEndsAt !== null
  return [
    sanitizeLine(`Rollout ${id}: ${title}`),
    `State: ${state}; ${describeCounts(rollout)}`,
    `Created ${formatAge(now, createdAt)}${approvedBy === null ? '' : `, approved by ${approvedBy}`}`,
    describeStrategy(rollout.strategy, countAll(rollout)),
    ...(isWaiting ? [`The next wave starts in ${formatDuration(waitEndsAt - now)}.`] : []),
    '',
    itemTable(rollout.items, all),
  ].join('\n')
}
