import type { HostId, Time } from '@drover/protocol'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { type FreeSpace, settingOf } from './world/free-space.ts'
import type { World } from './world/world.ts'

const DAY = 86_400_000
/** Eight daily samples are enough to see the trend. */
const KEPT = 8

/** Returns a new free-space sample for an online host, or null if the last one is less than a day old. */
const newOf = ({ hosts, live, freeSpace }: World, id: HostId, now: Time): FreeSpace | null => {
  const free = hosts.get(id)?.inventory.sections.state?.data.freeMb
  const last = freeSpace.get(id)?.at(-1)?.[0]
  const isDue = last === undefined || now - last >= DAY
  return free === undefined || !isDue || live.get(id)?.online !== true ? null : [now, free]
}

/** Stores one free disk space sample per day for each connected host. Call it while holding the lock. */
export const noteFreeSpace = async (context: Context): Promise<void> => {
  const { hosts, freeSpace } = context.world
  const now = context.now()
  const news = [...hosts.keys()].flatMap((id) => {
    const next = newOf(context.world, id, now)
    return next === null ? [] : [[id, [...(freeSpace.get(id) ?? []), next].slice(-KEPT)] as const]
  })
  if (news.length === 0) return
  await commit(context, { settings: [settingOf(new Map([...freeSpace, ...news]))] })
  for (const [id, known] of news) freeSpace.set(id, known)
}
