import type { ClaimBinding } from '@drover/protocol/volumes'
import { ownerPodOf } from '../../core/kubernetes/ownership.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { isApiReady } from '../../host/read/kube-objects.ts'
import { hasHiddenFolders, uncoverFolders } from '../restore/hide-folders.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import {
  bindClaims,
  isBindingUnderWay,
  isOfOtherVolume,
  notBound,
  readClaim,
  reserveVolume,
} from './bind-claim.ts'

type Context = StepContext<'volume.rebind'>

/** The order arrives while k3s starts, so that the claims change before its kubelet has started their pods. */
const API_WAIT = { intervalMs: 250, retries: 1200 }

/** A claim that the snapshot doesn't have is left alone, and so is one that ends with its pod. */
const isOutdated = async (host: HostReader, binding: ClaimBinding): Promise<boolean> => {
  if (await isBindingUnderWay(host, binding)) return true
  const pvc = await readClaim(host, binding.claim)
  if (pvc === null || ownerPodOf(pvc.metadata) !== undefined) return false
  return pvc.spec.volumeName === '' || isOfOtherVolume(pvc, binding)
}

const findOutdated = async (host: HostReader, { params }: Context): Promise<readonly ClaimBinding[]> =>
  (await Promise.all(params.bindings.map(async (one) => ((await isOutdated(host, one)) ? [one] : [])))).flat()

/** The pods in a snapshot have no containers any more, and their kubelets may not have started yet. */
const reserve = async (host: HostWriter, context: Context, wanted: ClaimBinding) => {
  const binding = {
    ...wanted,
    restore: wanted.isRestored ? 'complete' : null,
    replaces: true,
    isForced: true,
  }
  return { ...binding, manifest: await reserveVolume(host, context, { ...binding, fallback: null }) }
}

export const volumeRebindStep: StepModule<'volume.rebind'> = {
  check: async (host, context) =>
    (await isApiReady(host)) &&
    (await findOutdated(host, context)).length === 0 &&
    !(await hasHiddenFolders(host, context.params.uncovers ?? []))
      ? { is: 'satisfied', message: 'no claim has an older volume' }
      : { is: 'needed', message: 'claims may have older volumes' },
  apply: async (host, context) => {
    await poll(host, { ...API_WAIT, signal: context.signal }, () => isApiReady(host))
    // All at once, so that no pod has time to start on an older folder.
    const outdated = await findOutdated(host, context)
    const reserved = await Promise.allSettled(outdated.map((binding) => reserve(host, context, binding)))
    await bindClaims(
      host,
      context,
      reserved.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])),
    )
    for (const result of reserved) if (result.status === 'rejected') throw result.reason
    await uncoverFolders(host, context.params.uncovers ?? [])
    return null
  },
  verify: async (host, context) => {
    const [left] = await findOutdated(host, context)
    if (left === undefined) return {}
    throw notBound(left)
  },
  undo: 'irreversible',
}
