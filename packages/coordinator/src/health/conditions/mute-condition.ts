import { type Condition, DroverError, HOST_CONDITIONS, type HostId } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { isMuteInForce, type Mute } from '../../store/setting-values.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { storedMutesOf } from './condition-memory.ts'

type Deps = ChangeDeps & Pick<Context, 'wallTime'>

/** A condition of a cluster, or of one member. */
type MuteTarget = { readonly type: Condition['type']; readonly host?: string | undefined }

const memberIdOf = ({ state }: Deps, cluster: ClusterRow, { type, host }: MuteTarget): HostId | null => {
  if (host === undefined) return null
  if (!HOST_CONDITIONS.some((one) => one === type))
    throw new DroverError('request.invalid', `${type} is a cluster condition, so leave out the host`)
  const id = hostByName(state, host)?.id
  if (id === undefined || !Object.hasOwn(cluster.resolved.roles, id))
    throw new DroverError('resource.unknown', `cluster ${cluster.name} has no host called ${host}`)
  return id
}

/** Changes a cluster's mutes. Those that have ended, and those of deleted clusters, are dropped meanwhile. */
const updateMutes = (
  context: Deps,
  { uid }: ClusterRow,
  update: (mutes: readonly Mute[]) => readonly Mute[],
): Promise<void> =>
  context.withLock(async () => {
    const { clusters } = context.state
    const mutes = storedMutesOf(context.state)
    const next = update((mutes.get(uid) ?? []).filter((mute) => isMuteInForce(mute, context.wallTime())))
    const uids = new Set([...clusters.values()].map((cluster) => cluster.uid))
    const all = new Map([...mutes].filter(([one]) => uids.has(one))).set(uid, next)
    await commit(context, { settings: [{ key: 'mutes', value: Object.fromEntries(all) }] })
    mutes.set(uid, next)
  })

/** Mutes a condition's alert, replacing an earlier mute of the same condition and host. */
export const muteCondition = async (
  context: Deps,
  cluster: ClusterRow,
  { reason, by, until, ...target }: MuteTarget & NonNullable<Condition['muted']>,
): Promise<void> => {
  const { type } = target
  const host = memberIdOf(context, cluster, target)
  if (until !== null && until <= context.wallTime())
    throw new DroverError(
      'request.invalid',
      "the end of the mute has already passed on the coordinator's clock",
    )
  await updateMutes(context, cluster, (mutes) => [
    ...mutes.filter((mute) => mute.type !== type || mute.host !== host),
    { type, host, reason, by, until },
  ])
}

/** Ends a mute. Without a host, it ends every mute of the condition. */
export const unmuteCondition = async (
  context: Deps,
  cluster: ClusterRow,
  target: MuteTarget,
): Promise<void> => {
  const { type } = target
  const host = memberIdOf(context, cluster, target)
  await updateMutes(context, cluster, (mutes) => {
    const kept = mutes.filter((mute) => mute.type !== type || (host !== null && mute.host !== host))
    if (kept.length < mutes.length) return kept
    const where = target.host === undefined ? `in ${cluster.name}` : `for ${target.host} alone`
    throw new DroverError('resource.unknown', `${type} isn't muted ${where}`)
  })
}
