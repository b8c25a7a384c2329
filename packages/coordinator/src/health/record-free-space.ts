import { DAY_MS, type HostId } from '@drover/protocol'
import { commit } from '../fleet/commit.ts'
import type { CommitDeps, QueryDeps } from '../fleet/context.ts'
import { readUsage } from '../hosts/queries/read-usage.ts'
import type { FreeSpaceSample } from '../store/setting-values.ts'
import { freeSpaceSamplesOf } from './free-space-samples.ts'

/** Eight daily samples are enough to see the trend. */
const MAX_SAMPLES = 8

/** Returns a new sample for each online host whose last one is a day old. */
export const readDueSamples = async (
  context: QueryDeps,
): Promise<readonly (readonly [HostId, FreeSpaceSample])[]> => {
  const { state } = context
  const now = context.now()
  const due = [...state.hosts.values()].filter(({ id }) => {
    const [last = -Infinity] = freeSpaceSamplesOf(state).get(id)?.at(-1) ?? []
    return now - last >= DAY_MS && state.live.get(id)?.online === true
  })
  const usages = await readUsage(context, due)
  return due.flatMap(({ id, inventory }, index) => {
    const free = inventory.sections.state?.data.freeMb
    const size = usages[index]?.diskMb ?? freeSpaceSamplesOf(state).get(id)?.at(-1)?.[2]
    return free === undefined ? [] : [[id, size === undefined ? [now, free] : [now, free, size]] as const]
  })
}

/**
 * Stores one free disk space sample per day for each connected host. Call it while holding the lock, and
 * {@link readDueSamples} just before taking that, so that the hosts' answers are cached.
 */
export const recordHostFreeSpace = async (context: CommitDeps & QueryDeps): Promise<void> => {
  const freeSpace = freeSpaceSamplesOf(context.state)
  const updates = (await readDueSamples(context)).map(
    ([id, next]) => [id, [...(freeSpace.get(id) ?? []), next].slice(-MAX_SAMPLES)] as const,
  )
  if (updates.length === 0) return
  await commit(context, {
    settings: [{ key: 'free-space', value: Object.fromEntries(new Map([...freeSpace, ...updates])) }],
  })
  for (const [id, samples] of updates) freeSpace.set(id, samples)
}
