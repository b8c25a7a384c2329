import { createMessage, DroverError } from '@drover/protocol'
import { type Claim, claimNameOf, type ClaimRef, LOAD_LABEL, partialClaimOf } from '@drover/protocol/volumes'
import { volumeHostsOf } from '../../backups/volumes/claim-groups.ts'
import { volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { readClaimUses } from '../../backups/volumes/claim-uses.ts'
import type { Restore } from './restore-findings.ts'
import { selectVolumes } from './select-volumes.ts'
import { findInPlaceEffects, planVolumeRequest } from './volume-request.ts'
import type { Item } from '../../backups/volumes/volume-items.ts'

type PartialRestore = Restore & { readonly partial: string }

const assertOneClaim = ({ claims, as, into, backup, onto, lost, empty }: PartialRestore): void => {
  if (claims?.length !== 1 || (as ?? into ?? backup ?? onto ?? lost ?? empty) !== undefined)
    throw new DroverError(
      'request.invalid',
      'a partial volume can be given for one claim, and with no other option',
    )
}

/** Returns the restore's name for the volume, unless that is a folder without a host. */
const plannedVolumeOf = ({ template, volume }: Claim, host: HostRow | undefined): string | undefined => {
  if (!volume?.restore) return undefined
  return volume.mount === undefined ? host && volume.name : template.labels[LOAD_LABEL]
}

/** Only an admin can give a PersistentVolume the name and the mark of a restore. */
const requirePartial = ({ context, cluster, partial }: PartialRestore, claim: ClaimRef) => {
  const name = claimNameOf({ ...claim, name: partial })
  const { claim: left, host: home } =
    volumeStatusesOf(context.state, cluster, context.now()).find((one) => one.name === name) ?? {}
  const volume = left && plannedVolumeOf(left, home)
  const host = home ?? volumeHostsOf(context.state, cluster)[0]
  if (volume !== undefined && host !== undefined && partialClaimOf({ claim, volume }).name === partial)
    return { volume, host, isMounted: left?.volume?.mount !== undefined }
  throw new DroverError(
    'resource.unknown',
    `no restore of ${claimNameOf(claim)} has left a claim called ${partial}: see drover get volumes ${cluster.name}`,
  )
}

/** Plans to give a claim the volume in which the load of its dump has failed. */
export const planPartialRestore = async (restore: PartialRestore, by: string): Promise<StoredPlan> => {
  const { context, cluster, partial } = restore
  assertOneClaim(restore)
  const [chosen] = await selectVolumes(context, cluster, restore)
  const backup = chosen?.history[0]
  if (chosen === undefined || backup === undefined)
    throw new DroverError(
      'resource.unknown',
      `${String(restore.claims)} has no backup, so it has no partial volume`,
    )
  const template = chosen.claim?.template ?? backup.claim
  const { volume, host, isMounted } = requirePartial(restore, template)
  const item: Item = {
    claim: template,
    volume,
    host: host.id,
    node: nodeNameOfHost(cluster.resolved, host),
    replaces: true,
    load: null,
    isPartial: true,
    ...(isMounted && { mount: 'new' }),
    ...(backup.manifest && { manifest: backup.manifest.json }),
  }
  const uses = await readClaimUses(context, cluster, [item])
  const findings = [
    finding('asks', createMessage('finding.volume-restore-partial', { claim: chosen.name, partial })),
    ...uses.findings,
    ...findInPlaceEffects(cluster.name, { ...chosen, item }, uses.byClaim.get(chosen.name)),
  ]
  return planVolumeRequest(context, cluster, { volumes: [item], findings, by })
}
