import { type Finding, type HostId, type HostTraits, say, type Settled } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { nameOf } from '../servers/name-of.ts'
import { isSpared, VOLUMES_FOLDER, volumesSince, volumesText } from '../servers/volumes.ts'
import { findLastReplicas } from './leaving-replicas.ts'
import { isLost } from './roles/candidate.ts'
import type { SettleInput } from './settle-input.ts'

type Code = 'finding.volumes-go' | 'finding.volumes-lost'

const named = (
  input: SettleInput,
  [id, code]: readonly [HostId, Code],
  volumes: HostTraits['volumes'],
): Finding =>
  finding(
    'asks',
    say(code, { host: nameOf(input, id), volumes: volumesText(volumes), folder: VOLUMES_FOLDER }),
    [id],
  )

/** Returns the lost hosts that have come back and that this plan uninstalls. */
const cleanedIn = ({ view, previous, spec }: SettleInput, leaving: readonly HostId[]): readonly HostId[] =>
  (Object.keys(previous?.lost ?? {}) as HostId[]).filter((id) => {
    const host = view.hosts[id]
    const isOurs = (host?.cluster ?? spec.cluster) === spec.cluster
    return (
      host?.online.value === true && isOurs && !leaving.includes(id) && !isSpared(host, previous?.lost?.[id])
    )
  })

/**
 * Reports the volumes that are lost with removed hosts. Their data is on that host's disk, and is deleted
 * with its k3s.
 */
export const findVolumes = (input: SettleInput, settled: Settled): readonly Finding[] => [
  ...findLastReplicas(input, settled),
  ...(settled.leaving ?? []).flatMap((id) => {
    const volumes = input.view.hosts[id]?.measured?.value.traits?.volumes
    const code = isLost(input, id) ? 'finding.volumes-lost' : 'finding.volumes-go'
    return volumes === undefined || volumes.count === 0 ? [] : [named(input, [id, code], volumes)]
  }),
  ...cleanedIn(input, settled.leaving ?? []).flatMap((id) => {
    const [host, lost] = [input.view.hosts[id], input.previous?.lost?.[id]]
    const volumes = host === undefined || lost === undefined ? undefined : volumesSince(host, lost)
    return volumes?.count === 0 ? [] : [named(input, [id, 'finding.volumes-go'], volumes)]
  }),
]
