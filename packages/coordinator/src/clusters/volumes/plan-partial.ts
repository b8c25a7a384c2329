import { createMessage, DroverError } from '@drover/protocol'
import { claimNameOf, partialClaimOf } from '@drover/protocol/volumes'
import { volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { readClaimUses } from './claim-uses.ts'
import type { Restore } from './restore-findings.ts'
import { selectVolumes } from './select-volumes.ts'
import { findInPlaceEffects, type Item, planVolumeRequest } from './volume-request.ts'

type PartialRestore = Restore & { readonly partial: string }

const requireChoice = async (restore: PartialRestore) => {
  const { context, cluster, claims, partial } = restore
  if (claims?.length !== 1 || (restore.as ?? restore.backup ?? restore.onto ?? restore.lost) !== undefined)
    throw new DroverError(
      'request.invalid',
      'a partial volume can be given for one claim, and with no other option',
    )
  const [chosen] = await selectVolumes(context, cluster, restore)
  const template = chosen?.claim?.template ?? chosen?.backups[0]?.claim
  const left = volumeStatusesOf(context.state, cluster, context.now()).find(({ name, claim }) => {
    const own =
      template && claim?.volume?.restore && partialClaimOf({ claim: template, volume: claim.volume.name })
    return own?.name === partial && claimNameOf(own) === name
  })
  const volume = left?.claim?.volume?.name
  if (chosen && template && volume !== undefined && left?.host)
    return { chosen, template, volume, host: left.host }
  throw new DroverError(
    'resource.unknown',
    `no restore of ${claims.join()} has left a claim called ${partial}: see drover get volumes ${cluster.name}`,
  )
}

/** Plans to give a claim the volume in which the load of its dump has failed. */
export const planPartialRestore = async (restore: PartialRestore, by: string): Promise<StoredPlan> => {
  const { context, cluster, partial } = restore
  const { chosen, template, volume, host } = await requireChoice(restore)
  const manifest = chosen.claim === undefined ? chosen.backups[0]?.manifest?.json : undefined
  const item: Item = {
    claim: template,
    volume,
    host: host.id,
    node: nodeNameOfHost(cluster.resolved, host),
    replaces: true,
    load: null,
    isPartial: true,
    ...(manifest === undefined ? {} : { manifest }),
  }
  const uses = await readClaimUses(context, cluster, [item])
  const findings = [
    finding('asks', createMessage('finding.volume-restore-partial', { claim: chosen.name, partial })),
    ...uses.findings,
    ...findInPlaceEffects(cluster.name, { ...chosen, item }, uses.byClaim.get(chosen.name)),
  ]
  return planVolumeRequest(context, cluster, { volumes: [item], findings, by })
}
