import { type Effect, type PlannerInput, type RequestParams, hasProgress } from '@drover/protocol'
import { claimNameOf, restoreProgressKeyOf } from '@drover/protocol/volumes'
import { isSkippableOfflineAgent, membersOf } from '../planner/cluster-state/members.ts'
import { isSnapshotRestored } from '../planner/requests.ts'
import { isVolumeDone, volumeRestoreRequestOf } from '../planner/restore/restore-volumes.ts'
import { runningVersionOf } from '../planner/upgrade/check-upgrade.ts'

/**
 * Returns the effects that a run which has no step left hasn't delivered. The rules find no work for a host
 * that has gone, so their silence alone proves nothing.
 */
export const findUndeliveredEffects = (
  effects: readonly Effect[],
  input: PlannerInput,
): readonly Effect[] => {
  const members = new Map(membersOf(input).map((member) => [member.id, member]))
  const progress = input.view.facts.answered?.value
  // An evacuation and a recovery choose new hosts themselves, and have their own checks.
  const { volumes: requested = [], objects } = volumeRestoreRequestOf(input)?.params ?? {}
  const volumes = new Map(requested.map((item) => [claimNameOf(item.claim), item]))
  // A host may pass through another version on its way.
  const finalVersions = new Map(
    effects.flatMap(({ kind, host, to }) => (kind === 'k3s-version' ? [[host, to]] : [])),
  )

  return effects.filter(({ kind, host, name = '', to }) => {
    if (kind === 'restore-snapshot') return !isSnapshotRestored(input)
    if (kind === 'restore-namespace')
      return !hasProgress(
        progress,
        restoreProgressKeyOf('namespace.restore', { id: objects?.id, pass: 'final' }),
      )
    if (kind === 'move-volume' || kind === 'replace-volume' || kind === 'restore-volume') {
      const item = volumes.get(name)
      return item !== undefined && !isVolumeDelivered(item, input)
    }

    // A host that has left needs nothing, and the run names an agent that catches up later.
    const member = host && members.get(host)
    if (member === undefined || isSkippableOfflineAgent(input, member)) return false
    if (input.resolved.lost?.[member.id] !== undefined) return false
    if (kind === 'k3s-version') return to === finalVersions.get(host) && runningVersionOf(member) !== to
    if (kind === 'join' || kind === 'role') return member.own.k3s?.role !== to
    if (kind === 'wipe' || kind === 'evacuate-and-wipe') return member.own.k3s !== null
    return false
  })
}

/** The steps verify a volume on its host, and the run's progress has their results. */
export const isVolumeDelivered = (
  item: RequestParams<'restore-volumes'>['volumes'][number],
  { view }: PlannerInput,
): boolean => {
  const progress = view.facts.answered?.value
  return item.from === undefined
    ? isVolumeDone(item, progress)
    : hasProgress(progress, restoreProgressKeyOf('volume.bind', { volume: item.volume }))
}
