import { DroverError } from '@drover/protocol'
import { claimNameOf, restoredFolderOf } from '@drover/protocol/volumes'
import { parseJsonAs } from '../../core/json.ts'
import { ownerPodOf } from '../../core/kubernetes/ownership.ts'
import { ClaimManifestSchema, manifestFromTemplate } from '../../core/volumes/claim-manifest.ts'
import { VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import {
  bindClaim,
  type Binding,
  isBindingDone,
  isOfOtherVolume,
  notBound,
  readClaim,
  reserveVolume,
  restoreBeside,
} from './bind-claim.ts'
import { newVolumeNameOf } from './persistent-volume.ts'
import { confirmStop } from './stop-record.ts'

type Context = StepContext<'volume.bind'>

const bindingOf = async (host: HostReader, { params }: Context): Promise<Binding> => ({
  ...params,
  volume: await newVolumeNameOf(host, params),
  path: restoredFolderOf(params),
  reclaimPolicy: params.claim.reclaimPolicy,
  restore: params.empty ? 'empty' : 'complete',
  isForced: false,
})

/** Ends a move whose copy may lack writes. A claim that is being deleted has passed this check already. */
const requireUnused = async (host: HostWriter, { order, params }: Context): Promise<void> => {
  const pvc = await readClaim(host, params.claim)
  if (!isOfOtherVolume(pvc, params) || pvc.metadata.deletionTimestamp !== undefined) return
  if (await confirmStop(host, { ...params, from: pvc.spec.volumeName })) return
  await changeObject(host, { method: 'DELETE', path: `${VOLUMES_PATH}/${params.volume}` })
  const claim = claimNameOf(params.claim)
  throw new DroverError(
    'volume.outdated',
    `the workload of ${claim} was started during its move, so the claim stays where it is, with all its data. ` +
      `Delete the copy ${restoredFolderOf(params)} on ${params.node}, suspend any tool that scales the workload, such as Flux, ` +
      `and run drover volume move ${order.cluster} ${claim} --onto ${params.node}`,
  )
}

export const volumeBindStep: StepModule<'volume.bind'> = {
  check: async (host, context) => {
    const params = await bindingOf(host, context)
    const claim = claimNameOf(params.claim)
    const pvc = await readClaim(host, params.claim)
    if (!params.replaces && isOfOtherVolume(pvc, params))
      return blocked('volume.workload', `the claim ${claim} exists now`)
    // The new claim would inherit a Pod as its owner, and be garbage-collected when that pod restarts.
    const pod = isOfOtherVolume(pvc, params) ? ownerPodOf(pvc.metadata) : undefined
    if (pod !== undefined)
      return blocked(
        'volume.owner',
        `${claim} belongs to Pod ${pod}, and is deleted with it. ${restoreBeside(context, params.claim)}`,
      )
    return (await isBindingDone(host, params))
      ? { is: 'satisfied', message: 'the claim is bound to the restored volume' }
      : { is: 'needed', message: "the claim isn't bound to the restored volume" }
  },
  apply: async (host, context) => {
    const { params } = context
    const binding = await bindingOf(host, context)
    const fallback =
      parseJsonAs(ClaimManifestSchema, params.manifest ?? '') ?? manifestFromTemplate(params.claim)
    const manifest = await reserveVolume(host, context, { ...binding, fallback })
    if (params.moves === true) await requireUnused(host, context)
    await bindClaim(host, context, { ...binding, manifest })
    return null
  },
  verify: async (host, context) => {
    const binding = await bindingOf(host, context)
    if (await isBindingDone(host, binding)) return {}
    throw notBound(binding)
  },
  undo: 'irreversible',
}
