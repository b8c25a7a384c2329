// Reads what a namespace's restore needs to know about the cluster as it is now.
import { isServing, type WorkloadPod, WorkloadPodSchema } from '@drover/protocol/health'
import * as z from 'zod'
import { ownerPathOf } from '../../core/namespaces/ownership.ts'
import {
  type ApiObject,
  ApiObjectSchema,
  type Resource,
  ownersOf,
  pathOf,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import { addressesOf, type LiveAddresses, serviceNameOf } from '../../core/namespaces/service-addresses.ts'
import type { HostReader } from '../../host/host.ts'
import { asAdmin, getPages, listObjects, readObject } from '../../host/read/kube-objects.ts'
import { runningPodsQuery } from '../../host/read/workload-pods.ts'

/** Each request may carry a megabyte. */
export const CONCURRENT_REQUESTS = 4

export const readLive = (host: HostReader, saved: SavedObject): Promise<ApiObject | null> =>
  readObject(host, pathOf(saved), ApiObjectSchema)

const NodeAddressesSchema = z.object({
  status: z.object({ addresses: z.array(z.object({ address: z.string() })).default([]) }).prefault({}),
})

export const readAddresses = async (host: HostReader): Promise<LiveAddresses> => {
  const addresses = new Map<unknown, string>()
  for await (const page of getPages(asAdmin(host), '/api/v1/services', ApiObjectSchema))
    for (const service of page ?? [])
      for (const address of Object.values(addressesOf(service)).flat())
        addresses.set(address, serviceNameOf(service))
  const nodes = await listObjects(host, '/api/v1/nodes', NodeAddressesSchema)
  const nodeAddresses = new Set(nodes.flatMap(({ status }) => status.addresses.map(({ address }) => address)))
  return { addresses, nodeAddresses }
}

/** Returns the namespace's pods under their own paths, and under those of their owners and of theirs. */
export const readPodsByOwner = async (
  host: HostReader,
  namespace: string,
  resources: readonly Resource[],
): Promise<ReadonlyMap<string, readonly WorkloadPod[]>> => {
  const list = `/api/v1/namespaces/${namespace}/pods` as const
  const ownersByPath = new Map<string, Parameters<typeof ownerPathOf>[1][]>()
  const byOwner = new Map<string, WorkloadPod[]>()
  for (const pod of await listObjects(host, `${list}?${runningPodsQuery()}`, WorkloadPodSchema)) {
    const own = `${list}/${pod.metadata.name}` as const
    ownersByPath.set(own, pod.metadata.ownerReferences)
    const paths = new Set<`/${string}`>([own])
    for (const path of paths) {
      byOwner.getOrInsert(path, []).push(pod)
      if (!ownersByPath.has(path)) {
        const owner = await readObject(host, path, ApiObjectSchema)
        ownersByPath.set(path, owner === null ? [] : [...ownersOf(owner)])
      }
      for (const reference of ownersByPath.get(path) ?? [])
        paths.add(ownerPathOf(resources, reference) ?? own)
    }
  }
  return byOwner
}

/** A Job's pod says nothing about whether its owner's application runs. */
export const hasRunningPod = (pods: readonly WorkloadPod[] = []): boolean =>
  pods.some((pod) => isServing(pod) && pod.spec.restartPolicy === 'Always')
