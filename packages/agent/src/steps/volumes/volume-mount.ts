import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef, LOAD_LABEL, partialClaimOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { ConditionsSchema } from '../../core/kubernetes/workload.ts'
import { temporaryManifestOf } from '../../core/volumes/claim-manifest.ts'
import { claimPathOf, RESTORE_ANNOTATION } from '../../core/volumes/claims.ts'
import { buildMountPod, mountPodOf, pauseImageIn } from '../../core/volumes/mount-pod.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { CONTAINERD_CONFIG } from '../../host/read/flannel.ts'
import { listObjects, readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import { createClaim, readClaim } from './bind-claim.ts'
import { patchVolume, readVolume } from './persistent-volume.ts'

type Context = StepContext<'volume.mount'>
type Restore = { readonly claim: ClaimRef; readonly volume: string }

const MAX_WAIT_SECONDS = 300
/** A namespace that was just created has no service account yet. */
const MAX_POD_ATTEMPTS = 10

const PodSchema = z.object({ status: z.object({ conditions: ConditionsSchema }).prefault({}) })
const EventSchema = z.object({
  involvedObject: z.object({ name: z.string().default('') }),
  message: z.string().default(''),
})

const podsPathOf = ({ claim }: Restore) => `/api/v1/namespaces/${claim.namespace}/pods` as const
const podPathOf = (restore: Restore) => `${podsPathOf(restore)}/${mountPodOf(restore).name}` as const

const mountedClaimOf = ({ params }: Context): ClaimRef =>
  params.exists ? params.claim : partialClaimOf(params)

/** The kubelet creates a pod's sandbox once its volumes are mounted. */
const isMounted = async (host: HostReader, restore: Restore): Promise<boolean> =>
  (await readObject(host, podPathOf(restore), PodSchema))?.status.conditions.some(
    ({ type, status }) => ['PodReadyToStartContainers', 'Ready'].includes(type) && status === 'True',
  ) === true

const isDone = async (host: HostReader, context: Context): Promise<boolean> => {
  const { params } = context
  if (!(await isMounted(host, params))) return false
  const name = (await readClaim(host, mountedClaimOf(context)))?.spec.volumeName ?? ''
  return params.exists || (await readVolume(host, name))?.metadata.labels[LOAD_LABEL] === params.volume
}

/** Returns Kubernetes's last word about the claim and about the pod. */
const readEvents = async (host: HostReader, context: Context): Promise<string> => {
  const { namespace, name } = mountedClaimOf(context)
  const events = await listObjects(host, `/api/v1/namespaces/${namespace}/events`, EventSchema)
  return [name, mountPodOf(context.params).name]
    .flatMap(
      (own) =>
        events.findLast(({ involvedObject }) => involvedObject.name === own)?.message.slice(0, 300) ?? [],
    )
    .join('; ')
}

const restoreInto = ({ order, params }: Context): string =>
  `create an empty claim in ${params.claim.namespace}, and run drover volume restore ${order.cluster} ${claimNameOf(params.claim)} --into CLAIM`

/** A claim that has got a volume stays, because that may be someone's static volume. */
const giveUp = async (host: HostWriter, context: Context): Promise<never> => {
  const { params } = context
  const events = await readEvents(host, context)
  await changeObject(host, { method: 'DELETE', path: podPathOf(params) })
  if (!params.exists && (await readClaim(host, mountedClaimOf(context)))?.spec.volumeName === '')
    await changeObject(host, { method: 'DELETE', path: claimPathOf(mountedClaimOf(context)) })
  throw new DroverError(
    'volume.workload',
    `the volume for ${claimNameOf(params.claim)} wasn't mounted on ${params.node} (${events}). Fix that, or choose another host with --onto${params.exists ? '' : `, or ${restoreInto(context)}`}`,
  )
}

const startPod = async (host: HostWriter, context: Context): Promise<void> => {
  const { params } = context
  const image = pauseImageIn(await host.files.text(CONTAINERD_CONFIG))
  const change = {
    method: 'POST',
    path: podsPathOf(params),
    body: buildMountPod({ ...params, image }, mountedClaimOf(context).name),
  } as const
  const isCreated = async (): Promise<boolean> => (await host.kube.change(change))?.status !== 403
  await poll(host, { intervalMs: 1000, retries: MAX_POD_ATTEMPTS }, isCreated)
  await changeObject(host, change)
}

const hasProvisioner = async (host: HostReader, storageClass: string): Promise<boolean> => {
  const path = `/apis/storage.k8s.io/v1/storageclasses/${storageClass}` as const
  const found = await readObject(host, path, z.object({ provisioner: z.string() }))
  return found !== null && found.provisioner !== 'kubernetes.io/no-provisioner'
}

export const volumeMountStep: StepModule<'volume.mount'> = {
  check: async (host, context) => {
    const { claim, exists } = context.params
    if (await isDone(host, context)) return { is: 'satisfied', message: 'the volume is mounted' }
    return exists || (await hasProvisioner(host, claim.storageClass))
      ? { is: 'needed', message: "the volume isn't mounted" }
      : blocked(
          'volume.workload',
          `nothing creates volumes of the class ${claim.storageClass}. Install its driver, or ${restoreInto(context)}`,
        )
  },
  apply: async (host, context) => {
    const { params, signal, reportProgress } = context
    const claim = mountedClaimOf(context)
    if (!params.exists)
      await createClaim(host, { claim, volume: '' }, temporaryManifestOf(params.claim, params.volume))
    await startPod(host, context)
    const hasMounted = await poll(
      host,
      { intervalMs: 1000, retries: MAX_WAIT_SECONDS, signal },
      async (count) => {
        if (count % 10 === 9) reportProgress(`waiting for the volume: ${await readEvents(host, context)}`)
        return isMounted(host, params)
      },
    )
    if (!hasMounted) return giveUp(host, context)
    if (params.exists) return null
    const metadata = {
      labels: { [LOAD_LABEL]: params.volume },
      annotations: { [RESTORE_ANNOTATION]: 'empty' },
    }
    await patchVolume(host, (await readClaim(host, claim))?.spec.volumeName ?? '', { metadata })
    return null
  },
  verify: async (host, context) => {
    if (await isDone(host, context)) return {}
    throw new DroverError('volume.workload', `the temporary pod ${mountPodOf(context.params).name} has ended`)
  },
  undo: 'irreversible',
}

const isGone = async (host: HostReader, restore: Restore): Promise<boolean> =>
  (await readObject(host, podPathOf(restore), PodSchema)) === null

export const volumeUnmountStep: StepModule<'volume.unmount'> = {
  check: async (host, { params }) =>
    (await isGone(host, params))
      ? { is: 'satisfied', message: 'the temporary pod is gone' }
      : { is: 'needed', message: 'the temporary pod exists' },
  apply: async (host, { params, signal }) => {
    await changeObject(host, { method: 'DELETE', path: podPathOf(params) })
    await poll(host, { intervalMs: 500, signal }, () => isGone(host, params))
    return null
  },
  verify: async (host, { params }) => {
    if (await isGone(host, params)) return {}
    throw new DroverError('volume.workload', `the temporary pod ${mountPodOf(params).name} doesn't end`)
  },
  undo: 'nothing-to-undo',
}
