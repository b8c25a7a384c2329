// Starts and removes the temporary pod in which a dump is loaded.
import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef, partialClaimOf, restoredFolderOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { temporaryManifestOf } from '../../core/volumes/claim-manifest.ts'
import { findClaimUsers } from '../../core/volumes/claim-users.ts'
import { RESTORE_ANNOTATION } from '../../core/volumes/claims.ts'
import { buildLoadPod, buildLoadPolicy, chooseDatabase, ServiceSchema } from '../../core/volumes/load-pod.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { readNamespaceObjects } from '../../host/read/claim-users.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import type { StepContext } from '../shared/step.ts'
import { createClaim } from './bind-claim.ts'
import { createVolume } from './persistent-volume.ts'

type Context = StepContext<'volume.load'>
type Isolation = NonNullable<Context['params']['isolated']>

const MAX_STOP_SECONDS = 600

const podsPathOf = ({ namespace }: ClaimRef) => `/api/v1/namespaces/${namespace}/pods` as const
const policiesPathOf = ({ namespace }: ClaimRef) =>
  `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies` as const

const ReasonSchema = z.object({ reason: z.string().default(''), message: z.string().default('') })
const StatusesSchema = z
  .array(
    z.object({
      state: z.object({ waiting: ReasonSchema.optional(), terminated: ReasonSchema.optional() }).prefault({}),
    }),
  )
  .default([])
const PodStateSchema = z.object({
  status: ReasonSchema.extend({
    phase: z.string().default(''),
    initContainerStatuses: StatusesSchema,
    containerStatuses: StatusesSchema,
  }).prefault({}),
})

/**
 * Returns null if the pod doesn't exist. `problem` is Kubernetes's reason, with the log of a failed
 * container.
 */
export const readLoadPod = async (
  host: HostReader,
  { params }: Context,
): Promise<{ readonly hasEnded: boolean; readonly problem: string } | null> => {
  const pod = partialClaimOf(params)
  const { status } = (await readObject(host, `${podsPathOf(pod)}/${pod.name}`, PodStateSchema)) ?? {}
  if (status === undefined) return null
  const states = [...status.initContainerStatuses, ...status.containerStatuses]
    .flatMap(({ state }) => state.terminated ?? state.waiting ?? [])
    .filter(({ reason }) => reason !== 'Completed')
  const { reason, message } = [status, ...states].find((one) => one.reason !== '') ?? status
  return {
    hasEnded: ['Failed', 'Succeeded'].includes(status.phase),
    problem: [reason, message.trim().slice(-500)].filter(Boolean).join(': '),
  }
}

export const hasLoadObjects = async (host: HostReader, context: Context): Promise<boolean> => {
  if (context.params.isolated === undefined) return false
  const pod = partialClaimOf(context.params)
  const policy = await readObject(host, `${policiesPathOf(pod)}/${pod.name}`, z.object({}))
  return policy !== null || (await readLoadPod(host, context)) !== null
}

/** The volume is deleted with the temporary claim, until `volume.bind` takes it over. */
export const startLoadPod = async (
  host: HostWriter,
  { params, order }: Context,
  { template, storage, node }: Isolation,
): Promise<void> => {
  const { claim, volume } = params
  const load = { claim, volume, node, container: params.load.container }
  const database = chooseDatabase(
    findClaimUsers(await readNamespaceObjects(host, claim.namespace), claim),
    load,
  )
  if (database === undefined)
    throw new DroverError(
      'volume.workload',
      `no workload uses ${claimNameOf(claim)}, so there is no pod in which its dump could be loaded. Deploy its database, and run drover retry ${String(order.run)}`,
    )
  if (params.provisioned === undefined) {
    const partial = { claim: partialClaimOf(params), volume }
    const manifest = temporaryManifestOf(template, volume)
    const path = restoredFolderOf({ claim, volume, storage })
    const annotations = { [RESTORE_ANNOTATION]: 'empty' }
    await createVolume(host, { ...partial, node, path, reclaimPolicy: 'Delete', annotations }, manifest)
    await createClaim(host, partial, manifest)
  }
  const services = await createClusterApi(host).list(
    `/api/v1/namespaces/${claim.namespace}/services`,
    ServiceSchema,
  )
  await changeObject(host, { method: 'POST', path: policiesPathOf(claim), body: buildLoadPolicy(load) })
  await changeObject(host, {
    method: 'POST',
    path: podsPathOf(claim),
    body: buildLoadPod(database, services, load),
  })
}

/** Returns once the database has shut down, so that no two of them ever run on the volume. */
export const removeLoadPod = async (host: HostWriter, context: Context): Promise<void> => {
  const pod = partialClaimOf(context.params)
  context.reportProgress('stopping the temporary pod')
  await changeObject(host, { method: 'DELETE', path: `${podsPathOf(pod)}/${pod.name}` })
  const isGone = async (): Promise<boolean> => (await readLoadPod(host, context)) === null
  await poll(host, { intervalMs: 1000, retries: MAX_STOP_SECONDS, signal: context.signal }, isGone)
  await changeObject(host, { method: 'DELETE', path: `${policiesPathOf(pod)}/${pod.name}` })
}
