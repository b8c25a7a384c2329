import { DAY_MS, type HostId, type Time } from '@drover/protocol'
import { commit } from '../fleet/commit.ts'
import type { Context } from '../fleet/context.ts'
import type { FreeSpaceSample } from '../store/setting-values.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { freeSpaceSamplesOf } from './free-space-samples.ts'

type Deps = Pick<Context, 'db' | 'state' | 'removals' | 'now' | 'publishEvent'>

/** Eight daily samples are enough to see the trend. */
const MAX_SAMPLES = 8

/** Returns a new free-space sample for an online host, or null if the last one is less than a day old. */
const nextSample = (state: FleetState, id: HostId, now: Time): FreeSpaceSample | null => {
  const free = state.hosts.get(id)?.inventory.sections.state?.data.freeMb
  const last = freeSpaceSamplesOf(state).get(id)?.at(-1)?.[0]
  const isDue = last === undefined || now - last >= DAY_MS
  return free === undefined || !isDue || state.live.get(id)?.online !== true ? null : [now, free]
}

/** Stores one free disk space sample per day for each connected host. Call it while holding the lock. */
export const recordHostFreeSpace = async (context: Deps): Promise<void> => {
  const { hosts } = context.state
  const freeSpace = freeSpaceSamplesOf(context.state)
  const now = context.now()
  const updates = [...hosts.keys()].flatMap((id) => {
    const next = nextSample(context.state, id, now)
    return next === null ? [] : [[id, [...(freeSpace.get(id) ?? []), next].slice(-MAX_SAMPLES)] as const]
  })
  if (updates.length === 0) return
  await commit(context, {
    settings: [{ key: 'free-space', value: Object.fromEntries(new Map([...freeSpace, ...updates])) }],
  })
  for (const [id, samples] of updates) freeSpace.set(id, samples)
}
