import { X509Certificate } from 'node:crypto'
import type { Role } from '@drover/protocol'
import { type ListedPod, parsePodList } from '../../core/parse/kubernetes/pod-list.ts'
import type { HostReader } from '../host.ts'
import { KUBELET_CERTIFICATE } from '../kube.ts'
import { readKubeletIdentity } from './kubelet-api.ts'

/** Returns the Node name in a kubelet client certificate, or null if the text isn't one. */
export const nodeNameFromCertificate = (certificate: string): string | null => {
  try {
    return /^CN=system:node:(.+)$/m.exec(new X509Certificate(certificate).subject)?.[1] ?? null
  } catch {
    return null
  }
}

/** Lists this host's long-running pods (restartPolicy Always). Returns null if the API request fails. */
export const readLocalPods = async (host: HostReader, role: Role): Promise<readonly ListedPod[] | null> => {
  const node = nodeNameFromCertificate((await host.files.text(KUBELET_CERTIFICATE)) ?? '')
  if (node === null) return null
  const selector = `spec.nodeName=${node},spec.restartPolicy=Always`
  const path = `/api/v1/pods?fieldSelector=${encodeURIComponent(selector)}` as const
  const response = await host.kube.get(await readKubeletIdentity(host, role), path, true)
  return response?.status === 200 ? parsePodList(response.body) : null
}
