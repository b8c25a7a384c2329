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
  bindClaims,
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

type Params = Omit<Context['params'], 'others'>

const bindingOf = async (host: HostReader, params: Params): Promise<Binding & Params> => ({
  ...params,
  volume: await newVolumeNameOf(host, params),
  path: restoredFolderOf(params),
  reclaimPolicy: params.claim.reclaimPolicy,
  restore: params.empty ? 'empty' : 'complete',
  isForced: false,
})

const bindingsOf = (host: HostReader, { params }: Context) =>
  Promise.all([params, ...(params.others ?? [])].map((one) => bindingOf(host, one)))

const unfinishedOf = async <B extends Binding>(host: HostReader, all: readonly B[]): Promise<readonly B[]> =>
  (await Promise.all(all.map(async (one) => ((await isBindingDone(host, one)) ? [] : [one])))).flat()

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

const findObstacle = async (host: HostReader, context: Context, binding: Binding) => {
  const claim = claimNameOf(binding.claim)
  const pvc = await readClaim(host, binding.claim)
  if (!isOfOtherVolume(pvc, binding)) return undefined
  if (!binding.replaces) return blocked('volume.workload', `the claim ${claim} exists now`)
  // The new claim would inherit a Pod as its owner, and be garbage-collected when that pod restarts.
  const pod = ownerPodOf(pvc.metadata)
  return pod === undefined
    ? undefined
    : blocked(
        'volume.owner',
        `${claim} belongs to Pod ${pod}, and is deleted with it. ${restoreBeside(context, binding.claim)}`,
      )
}

export const volumeBindStep: StepModule<'volume.bind'> = {
  check: async (host, context) => {
    const bindings = await bindingsOf(host, context)
    for (const binding of bindings) {
      const obstacle = await findObstacle(host, context, binding)
      if (obstacle !== undefined) return obstacle
    }
    return (await unfinishedOf(host, bindings)).length === 0
      ? { is: 'satisfied', message: 'the claim is bound to the restored volume' }
      : { is: 'needed', message: "the claim isn't bound to the restored volume" }
  },
  apply: async (host, context) => {
    const reserved = []
    for (const binding of await unfinishedOf(host, await bindingsOf(host, context))) {
      const fallback =
        parseJsonAs(ClaimManifestSchema, binding.manifest ?? '') ?? manifestFromTemplate(binding.claim)
      reserved.push({ ...binding, manifest: await reserveVolume(host, context, { ...binding, fallback }) })
    }
    if (context.params.moves === true) await requireUnused(host, context)
    await bindClaims(host, context, reserved)
    return null
  },
  verify: async (host, context) => {
    const [left] = await unfinishedOf(host, await bindingsOf(host, context))
    if (left === undefined) return {}
    throw notBound(left)
  },
  undo: 'irreversible',
}
