// Compares a namespace in a snapshot with the cluster.
import { isCreatedOutcome, type NamespaceReport, type ObjectOutcome } from '@drover/protocol/volumes'
import * as z from 'zod'
import { createObjectJudge, type LiveState } from '../../core/namespaces/judge-object.ts'
import { addressesOf, toNewObject } from '../../core/namespaces/new-object.ts'
import { isWorkloadOf } from '../../core/namespaces/restore-order.ts'
import {
  type ApiObject,
  ApiObjectSchema,
  isClaim,
  partOf,
  pathOf,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import { PvSchema, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { listObjects, readObject } from '../../host/read/kube-objects.ts'
import type { NamespaceContents } from './list-namespace.ts'

const MAX_NAMES = 10

type Judged = SavedObject & { readonly outcome: ObjectOutcome }

const readLiveState = async (
  host: HostReader,
  namespace: string,
  all: readonly SavedObject[],
): Promise<LiveState> => {
  const objects = new Map<string, ApiObject>()
  for (const path of all.map(pathOf)) {
    const live = await readObject(host, path, ApiObjectSchema)
    if (live !== null) objects.set(path, live)
  }
  const missingApis = new Set<string>()
  for (const [name, path] of new Map(all.map(({ resource }) => [resource.name, resource.path])))
    if ((await readObject(host, `${path}?limit=1`, z.object({}))) === null) missingApis.add(name)
  const services = await listObjects(host, '/api/v1/services', ApiObjectSchema)
  // Each may have a megabyte.
  const helm = `/api/v1/namespaces/${namespace}/secrets?labelSelector=owner%3Dhelm&limit=2` as const
  const releases = await listObjects(host, helm, ApiObjectSchema)
  return { objects, missingApis, addresses: new Set(services.flatMap(addressesOf)), releases }
}

/** Returns a deleted claim's volume, if it has stayed and no other claim has taken it. */
const readRetainedVolume = async (
  host: HostReader,
  namespace: string,
  claim: ApiObject,
): Promise<string | null> => {
  const { volumeName } = partOf(claim, 'spec')
  if (typeof volumeName !== 'string') return null
  const volume = await readObject(host, `${VOLUMES_PATH}/${volumeName}`, PvSchema)
  if (volume?.spec.persistentVolumeReclaimPolicy !== 'Retain') return null
  const { name } = claim.metadata
  const holder = volume.spec.claimRef ?? { namespace, name }
  return holder.namespace === namespace && holder.name === name ? volume.metadata.name : null
}

const groupsOf = (judged: readonly Judged[]): NamespaceReport['groups'] =>
  [...Map.groupBy(judged, ({ outcome }) => outcome)].flatMap(([outcome, own]) =>
    [...Map.groupBy(own, ({ resource }) => (outcome === 'no-api' ? resource.name : resource.kind))].map(
      ([kind, group]) => {
        const names = group.slice(0, MAX_NAMES).map(({ object }) => object.metadata.name)
        return { outcome, kind, count: group.length, names }
      },
    ),
  )

/** Returns the objects to create, and a report that has no object's contents. */
export const compareNamespace = async (
  host: HostReader,
  namespace: string,
  { objects, unreadable }: NamespaceContents,
): Promise<{ readonly missing: readonly SavedObject[]; readonly report: NamespaceReport }> => {
  const live = await readLiveState(host, namespace, objects)
  const judge = createObjectJudge(objects, live)
  const judged = objects.map((saved) => ({ ...saved, outcome: judge(saved) }))
  const created = judged.filter(({ outcome }) => isCreatedOutcome(outcome))
  const claims: NamespaceReport['claims'] = []
  for (const claim of objects.filter(isClaim)) {
    const { name, uid } = claim.object.metadata
    const current = live.objects.get(pathOf(claim))?.metadata.uid
    const retainedVolume = current ? null : await readRetainedVolume(host, namespace, claim.object)
    const getsWorkload = created.some((saved) => isWorkloadOf(saved, name))
    const identity = current === uid ? 'same' : 'other'
    claims.push({ name, live: current ? identity : 'missing', getsWorkload, retainedVolume })
  }
  const retainedVolumes = new Set(claims.map(({ retainedVolume }) => retainedVolume))
  const unread = unreadable.map((kind) => ({ outcome: 'unreadable' as const, kind, count: 0, names: [] }))
  return {
    missing: created.map((saved) => toNewObject(saved, { ...live, retainedVolumes })),
    report: { groups: [...groupsOf(judged), ...unread], claims },
  }
}
