import {
  type Finding,
  type HostId,
  type HostTraits,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import {
  isKeptForLocalVolumes,
  LOCAL_VOLUMES_DIR,
  volumesReportedSinceLoss,
  formatVolumes,
} from '../cluster-state/local-volumes.ts'
import { checkLastLonghornReplicas } from '../addons/check-longhorn.ts'
import { isDeclaredLost } from '../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { retiringHostsOf } from '../cluster-state/retiring-hosts.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

type Code = 'finding.volumes-go' | 'finding.volumes-lost'

const volumeFinding = (
  input: ResolveInput,
  [id, code]: readonly [HostId, Code],
  volumes: HostTraits['volumes'],
): Finding =>
  finding(
    'asks',
    createMessage(code, {
      host: hostNameOf(input, id),
      volumes: formatVolumes(volumes),
      folder: LOCAL_VOLUMES_DIR,
    }),
    [id],
  )

/** Returns the lost hosts that have come back and that this plan uninstalls. */
const returnedHostsToClean = (
  { view, previous, spec }: ResolveInput,
  leaving: readonly HostId[],
): readonly HostId[] =>
  (Object.keys(previous?.lost ?? {}) as HostId[]).filter((id) => {
    const host = view.hosts[id]
    const isOurs = (host?.cluster ?? spec.cluster) === spec.cluster
    return (
      host?.online.value === true &&
      isOurs &&
      isDeclaredLost({ previous }, id) &&
      !leaving.includes(id) &&
      !isKeptForLocalVolumes(host, previous?.lost?.[id])
    )
  })

const hostsLosingVolumes = (resolved: ResolvedConfig): readonly HostId[] =>
  [
    ...new Set([...(resolved.leaving ?? []), ...(Object.keys(resolved.roleChanges ?? {}) as HostId[])]),
  ].filter((id) => nextRoleOf(resolved, id) === undefined && !retiringHostsOf(resolved).includes(id))

/**
 * Reports the volumes that are lost with a host's disk or its k3s. Those of a host that leaves in good health
 * are moved instead.
 */
export const checkVolumeLoss = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => [
  ...checkLastLonghornReplicas(input, resolved),
  ...hostsLosingVolumes(resolved).flatMap((id) => {
    const volumes = input.view.hosts[id]?.measured?.value.traits?.volumes
    const code = isDeclaredLost(input, id) ? 'finding.volumes-lost' : 'finding.volumes-go'
    return volumes === undefined || volumes.count === 0 ? [] : [volumeFinding(input, [id, code], volumes)]
  }),
  ...returnedHostsToClean(input, resolved.leaving ?? []).flatMap((id) => {
    const host = input.view.hosts[id]
    const lost = input.previous?.lost?.[id]
    const volumes =
      host === undefined || lost === undefined ? undefined : volumesReportedSinceLoss(host, lost)
    return volumes?.count === 0 || lost?.keepsVolumes === true
      ? []
      : [volumeFinding(input, [id, 'finding.volumes-go'], volumes)]
  }),
]
