import { X509Certificate } from 'node:crypto'
import { K3S_LAYOUT, LOCAL_API_URL, type Role } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { type KubeIdentity, KUBELET_CERTIFICATE } from '../kube.ts'
import { absolutePath } from '../path.ts'
import { type ListedPod, parsePodList } from '../../core/kubernetes/pods.ts'

export const KUBELET_KUBECONFIG = absolutePath(`${K3S_LAYOUT.data}/agent/kubelet.kubeconfig`)

/**
 * Returns the URL at which a host's kubelet reaches the API. A k3s agent normally uses k3s's local load
 * balancer. `lb-server-port` changes that port, and `disable-apiserver-lb` makes the kubelet connect directly
 * to a server.
 */
export const readKubeletApiUrl = async (
  { files }: Pick<HostReader, 'files'>,
  role: Role,
): Promise<string> => {
  if (role === 'server') return LOCAL_API_URL
  const kubeconfig = (await files.text(KUBELET_KUBECONFIG)) ?? ''
  return /^\s*server: (https:\/\/\S+?)\/?$/m.exec(kubeconfig)?.[1] ?? 'https://127.0.0.1:6444'
}

export const readKubeletIdentity = async (
  host: Pick<HostReader, 'files'>,
  role: Role,
): Promise<KubeIdentity> => {
  const url = URL.parse(await readKubeletApiUrl(host, role))
  return { who: 'kubelet', address: url?.hostname ?? '127.0.0.1', port: Number(url?.port) || 443 }
}

/** Returns the Node name in a kubelet client certificate, or null if the text isn't one. */
export const nodeNameFromCertificate = (certificate: string): string | null => {
  try {
    return /^CN=system:node:(.+)$/m.exec(new X509Certificate(certificate).subject)?.[1] ?? null
  } catch {
    return null
  }
}

/**
 * Lists this host's long-running pods (restartPolicy Always). An evicted pod has ended for good, so it is
 * left out like a deleted one. Returns null if the API request fails.
 */
export const readLocalPods = async (host: HostReader, role: Role): Promise<readonly ListedPod[] | null> => {
  const node = nodeNameFromCertificate((await host.files.text(KUBELET_CERTIFICATE)) ?? '')
  if (node === null) return null
  const selector = `spec.nodeName=${node},spec.restartPolicy=Always,status.phase!=Failed,status.phase!=Succeeded`
  const path = `/api/v1/pods?fieldSelector=${encodeURIComponent(selector)}` as const
  const response = await host.kube.get(await readKubeletIdentity(host, role), path, true)
  return response?.status === 200 ? parsePodList(response.body) : null
}
