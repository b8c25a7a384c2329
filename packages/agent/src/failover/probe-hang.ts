import * as z from 'zod'
import { isHung, ListeningPodSchema, podAddressesOf, type ProgramReply } from '../core/failover/hung-node.ts'
import type { HostReader } from '../host/host.ts'
import { listObjects, readObject } from '../host/read/kube-objects.ts'

type Address = { readonly ip: string; readonly port: number }

export type ProbeProgram = (to: Address) => Promise<ProgramReply>

const hasNetworkPolicy = async (host: HostReader, namespace: string): Promise<boolean> => {
  const path = `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies?limit=1` as const
  return ((await readObject(host, path, z.object({ items: z.array(z.unknown()) })))?.items.length ?? 0) > 0
}

/** Probes a Node's kubelet and pods. Resolves with true if its host hangs. */
export const probeHang = async (
  { host, probeProgram }: { readonly host: HostReader; readonly probeProgram: ProbeProgram },
  node: string,
  kubelet: Address,
): Promise<boolean> => {
  const pods = await listObjects(
    host,
    `/api/v1/pods?fieldSelector=spec.nodeName%3D${node}`,
    ListeningPodSchema,
  )
  const replies = podAddressesOf(pods).map(async (pod) => {
    const reply = await probeProgram(pod)
    return {
      reply,
      hasNetworkPolicy: reply === 'unreachable' && (await hasNetworkPolicy(host, pod.namespace)),
    }
  })
  return isHung(...(await Promise.all([probeProgram(kubelet), Promise.all(replies)])))
}
